package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant suspend`.
@Command(
        name = "suspend",
        sortOptions = false,
        description = {
            "Suspend a tenant: refuse its requests, and close its open streams.",
            "Its data is kept, and its leases continue to expire."
        })
final class TenantSuspendCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    TenantSuspendCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        say(setActive(cluster, tenant, false), "tenant " + tenant + " is suspended");
        AccessWarnings.ofUnconfirmed(cluster, err());
    }
}
