package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ClusterCommand;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/// A command with which a listed administrator, or the tenant itself, looks after a tenant.
abstract class MaintenanceCommand extends ClusterCommand {
    /// The timeout of a call that works through all of the tenant's data.
    static final long LONG_CALL_HOURS = 6;

    @Parameters(index = "0", paramLabel = "TENANT", description = "The tenant's name.")
    private String name = "";

    MaintenanceCommand(Map<String, String> environment) {
        super(environment);
    }

    /// Does the command's work, with a client whose calls name the tenant.
    abstract void run(EtcdClient client, String tenant) throws IOException, InterruptedException;

    @Override
    protected final int run() throws IOException, InterruptedException {
        try (EtcdClient client = new EtcdClient(address(name))) {
            client.requireOneCluster();
            run(client, name);
        }
        return ExitCode.OK;
    }
}
