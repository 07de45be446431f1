package io.lattice.cli.recovery;

import io.lattice.cli.terminal.BumpOptions;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.NewCluster;
import io.lattice.server.node.OrchestratedRecovery;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice force`. It does the work of `--force-new-cluster`, and leaves the start to the service manager.
@Command(
        name = "force",
        sortOptions = false,
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = {
            "Make this stopped node the only voter of each of its groups that has lost its majority for good.",
            "Run lattice recover first, which shows what data that would lose."
        })
public final class ForceCommand implements Callable<Integer> {
    private static final Pattern SURVIVOR = Pattern.compile("([^/]+)/(\\p{XDigit}{1,16})");

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private NodeOptions node = new NodeOptions();

    @Mixin private BumpOptions raising = new BumpOptions();

    @Option(
            names = "--from",
            paramLabel = "ID/CLUSTER",
            description =
                    "For an orchestrator, which runs this on every node before each start: force only that node, and let the others move their data aside once it leads. It changes only data of the cluster with that id.")
    private @Nullable String from;

    @Option(
            names = "--allow-corrupt",
            description =
                    "Force this node although a CORRUPT alarm says that its data differs from the majority's, or although its Raft log is damaged or gone. It then serves that data, or what can be read up to the damage.")
    private boolean allowCorrupt;

    public ForceCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        long bump = raising.amount();
        NewCluster.Options options = new NewCluster.Options(bump, allowCorrupt);
        LatticeConfig config = node.load(environment, null);
        Map<String, String> members = node.members(config);
        PrintWriter out = spec.commandLine().getOut();
        Consumer<String> report = text -> out.println("lattice: " + text);
        if (from != null) {
            Matcher parts = SURVIVOR.matcher(from);
            if (!parts.matches() || !members.isEmpty()) {
                String expected =
                        "expected ID/CLUSTER as `lattice recover` prints it, and no --members";
                throw node.misused("invalid value \"" + from + "\" for --from: " + expected);
            }
            long lostId = Long.parseUnsignedLong(parts.group(2), 16);
            new OrchestratedRecovery(config, parts.group(1), lostId, report).run(options);
            return ExitCode.OK;
        }
        Path data = config.paths().dataDir();
        if (!FileTrees.exists(data)
                || (FileTrees.list(data.resolve("groups")).isEmpty()
                        && !RestoredState.isAnyWaiting(data))) {
            throw new IOException(
                    "there is no data in %s to recover from. Run this command on a node that still has its data."
                            .formatted(data));
        }
        String owner = node.otherUser(config);
        if (!owner.isEmpty()) {
            throw new IOException(
                    "cannot run as root, because the user %s must be able to open the new files. Begin the command with `%s`."
                            .formatted(owner, NodeCommands.asUser(owner)));
        }
        for (String group : NewCluster.force(config, options, members)) {
            report.accept("this node is now the only voter of group " + group);
        }
        if (bump > 0) {
            report.accept(
                    "the revisions of the tenants in use are raised by "
                            + bump
                            + ". Running the command again raises them again.");
        }
        report.accept(
                "now start this node. Once it serves clients, start the other members with empty directories. Its former data is kept in the subdirectory `left` of its data and log directories.");
        if (config.backup().to() != null) {
            report.accept(
                    "the backup may have changes that this node lacks. Run `lattice recover` before clients write.");
        }
        return ExitCode.OK;
    }
}
