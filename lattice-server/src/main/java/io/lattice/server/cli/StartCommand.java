package io.lattice.server.cli;

import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice start`, which runs a node until a signal stops it.
@Command(
        name = "start",
        description = {
            "Run a node until SIGTERM or SIGINT, which stop it cleanly (exit status 0).",
            "LATTICE_<SECTION>_<KEY> in the environment sets a key of the configuration."
        })
final class StartCommand implements Callable<Integer> {
    private final Map<String, String> environment;
    private final NodeRunner runner;

    @Spec private CommandSpec spec = CommandSpec.create();

    @ArgGroup(multiplicity = "1")
    private Source source = new Source();

    @Option(
            names = "--log-level",
            paramLabel = "LEVEL",
            description = "error, warn, info, debug or trace; beats telemetry.log_level.")
    private @Nullable String logLevel;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "With --dev: where the data lies (default: lattice-dev).")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--base-port",
            paramLabel = "P",
            description =
                    "With --dev: the client port; the Raft port is the next, the metrics port the"
                            + " one after that (default: "
                            + DevConfig.DEFAULT_BASE_PORT
                            + ").")
    private @Nullable Integer basePort;

    @Option(
            names = "--force-new-cluster",
            description =
                    "When the majority of a cluster is lost for good: make a new cluster of this"
                            + " node alone out of its data. The others join it with empty directories."
                            + " Once; not for a unit file.")
    private boolean forceNewCluster;

    /// The mutually exclusive options that select the configuration: `--config` or `--dev`.
    private static final class Source {
        @Option(names = "--config", paramLabel = "FILE", description = "The configuration file.")
        private @Nullable Path file;

        @Option(
                names = "--dev",
                description = "One node, plain text, reachable from this machine only.")
        private boolean dev;
    }

    StartCommand(Map<String, String> environment, NodeRunner runner) {
        this.environment = environment;
        this.runner = runner;
    }

    @Override
    public Integer call() throws InterruptedException, IOException {
        LatticeConfig config;
        try {
            config = load();
        } catch (ConfigException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return Main.MISUSED;
        }
        return NodeStart.run(config, List.of(), forceNewCluster, runner);
    }

    private LatticeConfig load() throws ConfigException, IOException {
        Map<String, String> overrides = new HashMap<>();
        if (logLevel != null) {
            overrides.put("telemetry.log_level", logLevel);
        }
        Path file = source.file;
        if (source.dev || file == null) {
            return loadDev(overrides);
        }
        if (dataDirectory != null) {
            throw new ParameterException(spec.commandLine(), "--data-dir goes with --dev only");
        }
        if (basePort != null) {
            throw new ParameterException(spec.commandLine(), "--base-port goes with --dev only");
        }
        return ConfigLoader.load(file, environment, overrides);
    }

    private LatticeConfig loadDev(Map<String, String> overrides)
            throws ConfigException, IOException {
        int port = basePort == null ? DevConfig.DEFAULT_BASE_PORT : basePort;
        DevConfig.checkBasePort(spec, port, 1);
        if (dataDirectory != null) {
            overrides.put("paths.data_dir", dataDirectory.resolve("data").toString());
            overrides.put("paths.wal_dir", dataDirectory.resolve("wal").toString());
            NodeStart.takeRestored(dataDirectory);
        }
        LatticeConfig config =
                ConfigLoader.load(
                        DevConfig.singleNode(port),
                        "--dev",
                        Path.of("").toAbsolutePath(),
                        environment,
                        overrides);
        if (!DevConfig.isLoopbackOnly(config)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--dev listens without TLS and so on the loopback interface only; use --config"
                            + " to listen elsewhere");
        }
        spec.commandLine()
                .getOut()
                .printf(
                        "lattice: development node, data in %s%n"
                                + "lattice: try etcdctl --endpoints=%s put hello world%n",
                        config.paths().dataDir().getParent(),
                        config.cluster().clientUrls().getFirst());
        return config;
    }
}
