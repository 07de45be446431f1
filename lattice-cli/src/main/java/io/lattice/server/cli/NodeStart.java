package io.lattice.server.cli;

import io.lattice.cli.terminal.BumpOptions;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.NewCluster;
import io.lattice.server.observability.LogForm;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a node for `lattice start` once the arguments are known.
/// It sets up logging, makes the node the only voter if `--force-new-cluster` was given, and passes
/// control to [NodeRunner].
///
/// This class also recognizes the exact form `lattice start --config FILE`, which services and
/// containers use, without the command-line parser picocli. Loading picocli takes a fifth of the
/// CPU time of a start. Any other form of `lattice start` goes through picocli.
final class NodeStart {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStart.class);

    private NodeStart() {}

    /// Returns the configuration file if the arguments are exactly `start --config FILE`, or else
    /// null. Leaves to picocli an argument file (`@` prefix) and the reporting of an invalid path.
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

    /// Runs a node from a configuration file until it stops.
    ///
    /// @return the exit code
    static int run(Path file, PrintWriter err, Map<String, String> environment, NodeRunner runner)
            throws InterruptedException, IOException {
        LatticeConfig config;
        try {
            config = ConfigLoader.load(file, environment, Map.of());
        } catch (ConfigException e) {
            return refuse(e, err);
        }
        return run(config, List.of(), false, runner);
    }

    /// Prints why a configuration cannot be loaded.
    ///
    /// @return the exit code. The systemd unit repeats every failed start except one with [Main#MISUSED].
    static int refuse(ConfigException failure, PrintWriter err) {
        err.println(failure.getMessage());
        return failure.mayPass() ? Main.FAILED : Main.MISUSED;
    }

    /// Runs a node of `lattice start` until it stops.
    ///
    /// @param notices additional warnings to log
    /// @param forceNewCluster whether to first force a new cluster with only this node
    /// @return the exit code
    static int run(
            LatticeConfig config, List<String> notices, boolean forceNewCluster, NodeRunner runner)
            throws InterruptedException, IOException {
        DataOwner.require(config);
        startLog(runner.process(), config, LogForm.LATTICE, notices);
        NewCluster.beforeStart(
                config, forceNewCluster ? new NewCluster.Options(BumpOptions.MARGIN, false) : null);
        return runner.run(config);
    }

    /// Sets up logging, and logs the notices and the warnings about the configuration.
    static void startLog(
            HostProcess process, LatticeConfig config, LogForm form, List<String> notices)
            throws IOException {
        process.startLog(config.telemetry(), form);
        notices.forEach(LOG::warn);
        ConfigLoader.notices(config).forEach(LOG::warn);
        config.contradictions().forEach(problem -> LOG.warn("{}", problem));
    }
}
