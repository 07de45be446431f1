package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.StartAdoptionRequest;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Implements `lattice adopt start`.
@Command(
        name = "start",
        sortOptions = false,
        description = {
            "Copy a running etcd into an unused tenant, and keep replicating its changes.",
            "It first prints the load that this puts on etcd, and what a switch will require.",
            "The nodes do the work, and change no data in etcd. The tenant gets etcd's users.",
            "The copy is read-only, unless the source's section has relay_writes = true."
        })
final class AdoptStartCommand extends AdminCommand {
    @Parameters(
            paramLabel = "SOURCE",
            description = "The NAME of a section [sources.NAME] in the nodes' configuration.")
    private String source = "";

    @Mixin private AdoptingTenant tenant = new AdoptingTenant();

    AdoptStartCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        StartAdoptionRequest request =
                StartAdoptionRequest.newBuilder()
                        .setTenant(tenant.name())
                        .setSource(source)
                        .build();
        cluster.admin(admin -> admin.startAdoption(request.toBuilder().setCheckOnly(true).build()))
                .getFindingsList()
                .forEach(err()::println);
        err().flush();
        AdoptionStatus status = cluster.admin(admin -> admin.startAdoption(request));
        say(
                status,
                "tenant %1$s is now replicating from the etcd source %2$s. Run `lattice adopt status --tenant %1$s` to see the progress."
                        .formatted(status.getTenant(), source));
        if (tenant.name().isEmpty()) {
            err().println(
                            "lattice: if etcd has authentication enabled, your commands now need the credentials of an etcd user, such as --user root");
        }
    }
}
