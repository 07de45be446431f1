package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.TenantStatus;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant show`.
@Command(
        name = "show",
        sortOptions = false,
        description = {"Show a tenant's state and settings."})
final class TenantShowCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    TenantShowCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        TenantStatus status = cluster.admin(admin -> admin.getTenant(named(tenant)));
        print(status, out -> TenantText.show(status, out));
    }
}
