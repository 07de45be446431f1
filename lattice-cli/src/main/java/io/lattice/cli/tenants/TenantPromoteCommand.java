package io.lattice.cli.tenants;

import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.client.EtcdClient;
import io.lattice.gateway.audit.Sentences;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant promote`.
@Command(
        name = "promote",
        sortOptions = false,
        description = {
            "Promote a standby tenant, so that it serves clients. This cannot be undone.",
            "Stop the old cluster first, because this command does not prevent it from accepting writes."
        })
final class TenantPromoteCommand extends AdminCommand {

    @Parameters(
            paramLabel = "TENANT",
            description = "The standby tenant, which `lattice backup follow` keeps up to date.")
    private String tenant = "";

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            defaultValue = "1000000000",
            description =
                    "Raise the revision by this much and compact the history, because clients may have seen revisions that the backup lacks (default: ${DEFAULT-VALUE}). 0 keeps the revision and the history as they are.")
    private long bump;

    TenantPromoteCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        if (bump < 0) {
            throw misused("invalid value " + bump + " for --bump-revision: expected 0 or more");
        }
        Importer importer = new Importer(cluster, tenant);
        importer.refresh();
        boolean arriving = importer.isArriving();
        importer.open(bump);
        String dropped =
                importer.droppedRevision() == 0
                        ? ""
                        : ". It lacks the changes of revision %d, because only a part of them had arrived"
                                .formatted(importer.droppedRevision());
        say(
                importer.state(),
                "tenant %s %s, and is at revision %d; %s%s. %s."
                        .formatted(
                                tenant,
                                arriving ? "is promoted" : "was already promoted",
                                importer.revision(),
                                Sentences.clause(importer.describeService()),
                                dropped,
                                Sentences.clause(importer.age().describe())));
    }
}
