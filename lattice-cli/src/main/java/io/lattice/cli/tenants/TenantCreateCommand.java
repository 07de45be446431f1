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
            "Create a tenant, which its clients see as a separate etcd cluster.",
            "Settings that you omit are taken from the nodes' configuration."
        })
final class TenantCreateCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "The Raft group that stores it (default: the one with the least data).")
    private String group = "";

    @Mixin private TenantOptions options = new TenantOptions();

    @Mixin private NewIdentities identities = new NewIdentities();

    @Option(
            names = "--keep-data",
            description =
                    "Reuse the data that a group already stores under this name, even if it belonged to another owner. If several groups have a copy, choose one with --group.")
    private boolean keepData;

    @Option(
            names = "--empty",
            description =
                    "Start a tenant whose data was lost as empty, even though the backup has data for it.")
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
        var _ = identities.check(cluster, tenant, request.getSettings().getIdentities());
        TenantStatus created = cluster.admin(admin -> admin.createTenant(request));
        say(
                created,
                "tenant %s %s in group %s"
                        .formatted(
                                tenant,
                                created.getExisted()
                                        ? "already exists, with its data,"
                                        : "is created",
                                created.getDocument().getGroup()));
    }
}
