package io.lattice.cli.recovery;

import io.lattice.cli.terminal.BumpOptions;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.NewCluster;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Implements `lattice force`. It does the work of `--force-new-cluster`, and leaves the start to the service manager.
@Command(
        name = "force",
        sortOptions = false,
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = {
            "Make this stopped node the only voter of each of its groups that has lost its majority for good.",
            "Run lattice recover first, which says what that loses."
        })
public final class ForceCommand implements Callable<Integer> {
    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private NodeOptions node = new NodeOptions();

    @Mixin private BumpOptions raising = new BumpOptions();

    public ForceCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        long bump = raising.amount();
        LatticeConfig config = node.load(environment, null);
        Path data = config.paths().dataDir();
        if (!FileTrees.exists(data)
                || (FileTrees.list(data.resolve("groups")).isEmpty()
                        && !RestoredState.isAnyWaiting(data))) {
            throw new IOException(
                    "found no data in %s; allowed the directory of a node that still has its data"
                            .formatted(data));
        }
        String owner = node.otherUser(config);
        if (!owner.isEmpty()) {
            throw new IOException(
                    "found the user root; allowed %s, who has to open the new files. Begin the command with `%s`"
                            .formatted(owner, NodeCommands.asUser(owner)));
        }
        for (String group : NewCluster.force(config, bump)) {
            spec.commandLine()
                    .getOut()
                    .printf("lattice: this node is now the only voter of group %s%n", group);
        }
        if (bump > 0) {
            spec.commandLine()
                    .getOut()
                    .printf(
                            "lattice: the revisions of the tenants in use are raised by %d. Running the command again raises them again%n",
                            bump);
        }
        spec.commandLine()
                .getOut()
                .println(
                        "lattice: start it. Once it serves, start the other members with empty directories. Its former data is in the folders `left`");
        if (config.backup().to() != null) {
            spec.commandLine()
                    .getOut()
                    .println(
                            "lattice: the backup may have changes that this node lacks. Run `lattice recover` before clients write");
        }
        return ExitCode.OK;
    }
}
