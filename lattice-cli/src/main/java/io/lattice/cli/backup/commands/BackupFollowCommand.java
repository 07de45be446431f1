package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.backup.restore.RestoreTarget;
import io.lattice.cli.backup.restore.Standby;
import io.lattice.cli.backup.restore.StandbyRestart;
import io.lattice.cli.backup.restore.TenantRestore;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice backup follow`.
@Command(
        name = "follow",
        sortOptions = false,
        description = {
            "Keep a standby: continuously copy a backup into an unused tenant of a running cluster.",
            "The tenant serves no clients until you run `lattice tenant promote`. You can stop this command and run it again at any time."
        })
final class BackupFollowCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "The tenant in the backup (default: the only one).")
    private @Nullable String tenant;

    @Option(
            names = "--timeline",
            paramLabel = "ID",
            description = "The tenant's timeline (default: the newest).")
    private @Nullable String timelineId;

    @Option(
            names = "--into",
            paramLabel = "TENANT",
            description =
                    "The tenant in the cluster that receives the data (default: the same name).")
    private @Nullable String into;

    @Option(
            names = "--once",
            description = "Exit as soon as the standby has caught up with the backup.")
    private boolean once;

    @Option(
            names = "--start-over",
            description =
                    "Replace the standby's data with the newest point of the backup, for example after a gap in the backup. The standby cannot be promoted while the data is copied.")
    private boolean startOver;

    @Option(
            names = {"--yes", "-y"},
            description =
                    "With --start-over: delete the standby's data even if it is from another timeline, or newer than the backup.")
    private boolean yes;

    @Mixin private ShareOption share = new ShareOption();

    @Mixin private SelectionOptions options = new SelectionOptions();

    @Mixin private BackupSource source = new BackupSource();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    BackupFollowCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        try (Archive archive = source.open(environment).with(options.selection());
                EtcdClient cluster = new EtcdClient(connection.address(environment, null))) {
            String name = archive.onlyTenant(tenant);
            Importer importer = new Importer(cluster, into != null ? into : name);
            try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
                if (startOver) {
                    new StandbyRestart(archive, importer).run(name, timelineId, yes, progress);
                }
                var _ =
                        TenantRestore.ofBackup(
                                archive,
                                name,
                                timelineId,
                                new RestoreTarget.Latest(),
                                share.isGiven(),
                                importer,
                                progress);
            }
            Standby standby = new Standby(archive, importer, timelineId != null, out);
            if (once && standby.followOnceForPromotion()) {
                return ExitCode.OK;
            }
            // The standby repeats its own polls, and must notice a promotion during an outage.
            source.stopRetrying();
            standby.follow();
            out.printf(
                    "lattice: tenant %s has been promoted, and no longer follows the backup%n",
                    importer.tenant());
        }
        return ExitCode.OK;
    }
}
