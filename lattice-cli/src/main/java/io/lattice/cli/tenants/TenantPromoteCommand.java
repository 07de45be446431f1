package io.lattice.cli.tenants;

import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.gateway.audit.Sentences;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant promote`.
@Command(
        name = "promote",
        sortOptions = false,
        description = {
            "Promote a standby tenant, so that it serves clients. This cannot be undone.",
            "It is refused unless `lattice backup follow` has found that the original tenant is suspended and has saved its last writes, or that its cluster has been silent for a minute."
        })
final class TenantPromoteCommand extends AdminCommand {

    @Parameters(
            paramLabel = "TENANT",
            description = "The standby tenant, which `lattice backup follow` keeps up to date.")
    private String tenant = "";

    @Mixin private BumpOptions raising = new BumpOptions();

    @Option(
            names = "--force",
            description =
                    "Promote although the original may still be running. Make sure that no client can reach it, because both would accept writes.")
    private boolean force;

    TenantPromoteCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        long bump = raising.amount();
        Importer importer = new Importer(cluster, tenant);
        importer.refresh();
        boolean arriving = importer.isArriving();
        if (!force && importer.mayCompeteWithOriginal()) {
            throw new IOException(
                    "tenant %s was not promoted, because its original may still accept writes, or have some that the standby lacks. Suspend the original tenant and run `lattice backup now` there, or stop its cluster and wait a minute. Then run `lattice backup follow --once`, act on its warnings, and promote again. If you have made sure that no client can reach the original, add --force instead."
                            .formatted(tenant));
        }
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
