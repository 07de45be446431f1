package io.lattice.server.tenants;

import io.lattice.server.backup.restore.Importer;
import io.lattice.server.client.EtcdClient;
import io.lattice.server.terminal.ClusterConnection;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice tenant promote`.
@Command(
        name = "promote",
        sortOptions = false,
        description = {
            "Let a standby serve clients. This cannot be taken back.",
            "Stop the old cluster first: nothing keeps it from accepting writes."
        })
final class TenantPromoteCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "TENANT", description = "The tenant that follows a backup.")
    private String tenant = "";

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            defaultValue = "1000000000",
            description =
                    "Raise the revision by this much and compact the history, because clients may have seen revisions that the backup lacks (default: ${DEFAULT-VALUE}). 0 keeps both.")
    private long bump;

    @Mixin private ClusterConnection connection = new ClusterConnection();

    TenantPromoteCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (bump < 0) {
            throw new ParameterException(
                    spec.commandLine(), "--bump-revision: found " + bump + "; allowed 0 or more");
        }
        try (EtcdClient cluster = new EtcdClient(connection.address(environment, null))) {
            Importer importer = new Importer(cluster, tenant);
            importer.refresh();
            boolean arriving = importer.isArriving();
            importer.open(bump);
            spec.commandLine()
                    .getOut()
                    .printf(
                            "lattice: tenant %s %s, and serves clients at revision %d%n",
                            tenant,
                            arriving ? "is promoted" : "was promoted before",
                            importer.revision());
        }
        return ExitCode.OK;
    }
}
