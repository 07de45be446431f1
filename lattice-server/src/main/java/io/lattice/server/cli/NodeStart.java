package io.lattice.server.cli;

import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.NewCluster;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What `lattice start` does once its arguments are known.
///
/// Services and containers run `lattice start --config FILE`. That is understood here: to load the library that reads all other
/// command lines takes a fifth of the processor time of a start.
final class NodeStart {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStart.class);

    private NodeStart() {}

    /// The configuration's file if the arguments are `start --config FILE` and no more; else null. To the library `@` begins a file of
    /// arguments, and it tells what is no path.
    static @Nullable Path file(String... arguments) {
        boolean plain =
                arguments.length == 3
                        && arguments[0].equals("start")
                        && arguments[1].equals("--config")
                        && !arguments[2].isBlank()
                        && !arguments[2].startsWith("-")
                        && !arguments[2].startsWith("@");
        try {
            return plain ? Path.of(arguments[2]) : null;
        } catch (InvalidPathException e) {
            return null;
        }
    }

    /// Runs the node of a file until it stops.
    ///
    /// @return the exit code
    static int run(Path file, PrintWriter err, Map<String, String> environment, NodeRunner runner)
            throws InterruptedException, IOException {
        LatticeConfig config;
        try {
            config = ConfigLoader.load(file, environment, Map.of());
        } catch (ConfigException e) {
            err.println(e.getMessage());
            return Main.MISUSED;
        }
        return run(config, List.of(), false, runner);
    }

    /// Puts what `lattice snapshot restore` made in a node's directory into the one for data in it, `data`.
    static void takeRestored(Path directory) throws IOException {
        Path restored = directory.resolve(RestoredState.FOLDER);
        if (Files.exists(restored)) {
            Path data = directory.resolve("data");
            FileTrees.createPrivateDirectory(data);
            Files.move(restored, data.resolve(RestoredState.FOLDER));
        }
    }

    /// The same with nothing to do besides.
    static int run(
            LatticeConfig config, List<String> notices, boolean forceNewCluster, NodeRunner runner)
            throws InterruptedException, IOException {
        return run(config, notices, forceNewCluster, runner, new NodeRunner.Program() {});
    }

    /// Runs a node until it stops.
    ///
    /// @param notices what the log should say besides
    /// @param forceNewCluster whether to make a new cluster of this node alone first
    /// @return the exit code
    static int run(
            LatticeConfig config,
            List<String> notices,
            boolean forceNewCluster,
            NodeRunner runner,
            NodeRunner.Program program)
            throws InterruptedException, IOException {
        Logging.configure(config.telemetry());
        notices.forEach(LOG::warn);
        ConfigLoader.notices(config).forEach(LOG::warn);
        if (forceNewCluster) {
            NewCluster.force(config);
        }
        return runner.run(config, program);
    }
}
