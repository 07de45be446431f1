package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.ListTenantsRequest;
import io.lattice.proto.admin.ListTenantsResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice tenant list`.
@Command(
        name = "list",
        sortOptions = false,
        description = {"List the tenants."})
final class TenantListCommand extends AdminCommand {

    TenantListCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        ListTenantsResponse all =
                cluster.admin(admin -> admin.listTenants(ListTenantsRequest.getDefaultInstance()));
        print(all, out -> TenantText.list(all.getTenantsList(), out, columns()));
    }
}
