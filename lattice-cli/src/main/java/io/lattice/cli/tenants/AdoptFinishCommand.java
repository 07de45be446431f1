package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.FinishAdoptionRequest;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice adopt finish`.
@Command(
        name = "finish",
        sortOptions = false,
        description = {
            "After a switch, check that etcd is unchanged and fenced against writes, and disconnect from it.",
            "You can then stop etcd, and remove its section from the configuration.",
            "After `adopt cancel`, open the empty tenant to clients."
        })
final class AdoptFinishCommand extends AdminCommand {
    @Mixin private AdoptingTenant tenant = new AdoptingTenant();

    @Option(names = "--force", description = "Finish without checking or fencing etcd.")
    private boolean force;

    AdoptFinishCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        FinishAdoptionRequest request =
                FinishAdoptionRequest.newBuilder().setTenant(tenant.name()).setForce(force).build();
        AdoptionStatus status = tenant.describe(cluster);
        if (status.getClosed()) {
            say(
                    cluster.admin(admin -> admin.finishAdoption(request)),
                    "tenant %s is empty, and serves clients again".formatted(status.getTenant()));
            return;
        }
        if (!status.hasAdoption()) {
            say(
                    status,
                    "tenant %s has no adoption to finish, so nothing was changed"
                            .formatted(status.getTenant()));
            return;
        }
        do {
            status = cluster.admin(admin -> admin.finishAdoption(request));
        } while (waitsFor(status.getWaitingFor()));
        say(
                status,
                "the adoption of tenant %s is finished, and etcd %s"
                        .formatted(
                                status.getTenant(),
                                force ? "was neither checked nor fenced again" : "can be stopped"));
    }
}
