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
            "Refuse a tenant's calls and end its streams.",
            "Its data stays, and its leases go on expiring."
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
