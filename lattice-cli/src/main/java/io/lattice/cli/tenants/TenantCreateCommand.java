package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.TenantStatus;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant create`.
@Command(
        name = "create",
        sortOptions = false,
        description = {
            "Create a tenant: a whole etcd of its own.",
            "Settings that are not given follow the nodes' configuration."
        })
final class TenantCreateCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "Its Raft group (default: the one that stores least).")
    private String group = "";

    @Mixin private TenantOptions options = new TenantOptions();

    @Option(
            names = "--keep-data",
            description =
                    "Take over the data that a group has under this name, whoever has owned it. --group chooses among several copies.")
    private boolean keepData;

    @Option(
            names = "--empty",
            description =
                    "Let a tenant whose data is lost start empty, although the backup has data of it.")
    private boolean empty;

    TenantCreateCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        CreateTenantRequest request =
                CreateTenantRequest.newBuilder()
                        .setName(tenant)
                        .setGroup(group)
                        .setSettings(options.settings())
                        .setKeepData(keepData)
                        .setEmpty(empty)
                        .setRequestId(UUID.randomUUID().toString())
                        .build();
        TenantStatus created = cluster.admin(admin -> admin.createTenant(request));
        AccessWarnings.ofOpenCluster(cluster, err());
        say(
                created,
                "tenant %s %s in group %s"
                        .formatted(
                                tenant,
                                created.getExisted()
                                        ? "exists already, with its data,"
                                        : "is created",
                                created.getDocument().getGroup()));
    }
}
