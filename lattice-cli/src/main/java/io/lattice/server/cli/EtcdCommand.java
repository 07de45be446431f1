package io.lattice.server.cli;

import io.lattice.server.config.LatticeConfig;
import io.lattice.server.etcdflags.DataFolder;
import io.lattice.server.etcdflags.EtcdCommandLine;
import io.lattice.server.etcdflags.InitialMembers;
import io.lattice.server.etcdflags.OptionException;
import io.lattice.server.node.JoinedCluster;
import io.lattice.server.node.NewCluster;
import io.lattice.server.node.StartupProbes;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.LogForm;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Implements the `etcd`-compatible program, which runs a Lattice node from etcd's command-line
/// options, environment variables and configuration file. The launcher `bin/etcd` invokes it.
final class EtcdCommand {
    /// The first argument, which selects this program.
    static final String NAME = "etcd";

    /// etcd's proxy subcommands, which Lattice does not implement.
    private static final List<String> PROXIES = List.of("gateway", "grpc-proxy");

    private EtcdCommand() {}

    /// Runs the program with etcd's arguments.
    ///
    /// @return the exit code, which matches etcd's
    static int run(
            List<String> arguments,
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment,
            NodeRunner runner)
            throws IOException, InterruptedException {
        if (!arguments.isEmpty() && PROXIES.contains(arguments.getFirst())) {
            err.printf(
                    "etcd: Lattice does not implement the command \"%s\", but etcd's own proxy works in front of Lattice. Run the command with a real etcd binary, install one as libexec/etcd in Lattice's directory, or use the image from `docker build --target etcd`, which includes one.%n",
                    arguments.getFirst());
            return Main.FAILED;
        }
        EtcdCommandLine commandLine;
        try {
            commandLine =
                    EtcdCommandLine.read(arguments, environment, Path.of("").toAbsolutePath());
        } catch (OptionException e) {
            err.println("etcd: " + e.getMessage());
            if (e.isUsage()) {
                err.println(EtcdCommandLine.USAGE);
            }
            return e.isUsage() ? Main.MISUSED : Main.FAILED;
        }
        return switch (commandLine) {
            case EtcdCommandLine.Help(String text) -> {
                out.println(text);
                yield Main.DONE;
            }
            case EtcdCommandLine.Version() -> {
                printVersion(out);
                yield Main.DONE;
            }
            case EtcdCommandLine.Start start -> {
                NodeStart.startLog(runner.process(), start.config(), LogForm.ETCD, start.notices());
                yield runner.run(start.config(), new MemberStart(start));
            }
        };
    }

    /// The startup hooks of a member started as `etcd`. They prepare the data directory, and a
    /// joining member learns the cluster's name from its peers. Once the member serves, its initial
    /// member list is saved.
    private record MemberStart(EtcdCommandLine.Start start) implements NodeRunner.Program {
        @Override
        public LatticeConfig settle(LatticeConfig config) throws IOException, InterruptedException {
            if (start.etcd().isPresent()) {
                try (var _ = new StartupProbes(config)) {
                    EtcdTakeover.run(start, start.etcd().get());
                }
            }
            InitialMembers.takeRestored(start.folder());
            if (!start.forceNewCluster() && JoinedCluster.isJoining(config)) {
                try (var _ = new StartupProbes(config)) {
                    LatticeConfig settled = JoinedCluster.named(config);
                    start.members().keepCluster(settled.cluster().name());
                    return settled;
                }
            }
            DataFolder.mark(start.folder());
            if (!start.forceNewCluster() && JoinedCluster.isMisnamed(config)) {
                try (var _ = new StartupProbes(config)) {
                    // The saved token is lost. The start checks the name against the data.
                    return config.withClusterName(JoinedCluster.named(config).cluster().name());
                }
            }
            NewCluster.beforeStart(
                    config, start.forceNewCluster() ? NewCluster.Options.AS_ETCD : null);
            return config;
        }

        @Override
        public boolean isEtcd() {
            return true;
        }

        @Override
        public void serving(LatticeConfig config) {
            start.members().keep(config.cluster().name());
        }
    }

    /// Prints the version in etcd's format, which other programs parse.
    private static void printVersion(PrintWriter out) {
        String processor =
                switch (System.getProperty("os.arch")) {
                    case "aarch64" -> "arm64";
                    case String other -> other;
                };
        out.printf("etcd Version: %s%n", VersionCommand.ETCD_API);
        out.printf("Git SHA: %s%n", BuildVersion.commit());
        out.printf(
                "Go Version: none, this is Lattice %s on Java %s%n",
                BuildVersion.lattice(), Runtime.version());
        out.printf(
                "Go OS/Arch: %s/%s%n",
                System.getProperty("os.name").toLowerCase(Locale.ROOT), processor);
    }
}
