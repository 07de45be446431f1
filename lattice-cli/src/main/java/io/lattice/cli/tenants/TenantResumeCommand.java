package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant resume`.
@Command(
        name = "resume",
        sortOptions = false,
        description = {"Resume a suspended tenant, so that it serves clients again."})
final class TenantResumeCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    TenantResumeCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        say(setActive(cluster, tenant, true), "tenant " + tenant + " is resumed");
    }
}
