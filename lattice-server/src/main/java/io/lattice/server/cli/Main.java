package io.lattice.server.cli;

import io.lattice.gateway.audit.VisibleText;
import io.lattice.raft.connections.EventLoops;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.LatticeNode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/// The entry point of the program `lattice`. It dispatches to the subcommands. If the first
/// argument is `etcd`, [EtcdCommand] interprets the remaining arguments as etcd's options instead.
@Command(
        name = "lattice",
        description = "An etcd v3 compatible, Raft-replicated key-value store.",
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.class,
        scope = CommandLine.ScopeType.INHERIT,
        footer = {
            "",
            "Exit status: 0 done, 1 failed, 2 wrong usage or configuration.",
            "Under the name etcd the program takes etcd's options: see etcd --help."
        })
public final class Main implements Runnable {
    /// The exit code for success.
    static final int DONE = 0;

    /// The exit code for failure.
    static final int FAILED = 1;

    /// The exit code for wrong usage or an invalid configuration.
    static final int MISUSED = 2;

    @Spec private CommandSpec spec;

    private Main() {
        this.spec = CommandSpec.create();
    }

    /// Runs a command and ends the process with its exit code.
    public static void main(String[] arguments) {
        Logging.useLogback();
        EventLoops.fitToProcessors();
        PrintWriter out = terminal(System.out);
        PrintWriter err = terminal(System.err);
        NodeRunner runner = new NodeRunner(Main::startNode, HostProcess.REAL);
        System.exit(run(out, err, System.getenv(), runner, arguments));
    }

    /// Returns a writer that escapes control characters, so that keys and names from a cluster or
    /// file cannot control the terminal.
    private static PrintWriter terminal(OutputStream stream) {
        return new PrintWriter(
                VisibleText.writer(new OutputStreamWriter(stream, StandardCharsets.UTF_8)), true);
    }

    private static NodeRunner.Node startNode(LatticeConfig config)
            throws IOException, InterruptedException {
        ClassCacheCheck.warnIfUnused();
        LatticeNode.endWithoutMemory();
        LatticeNode node = LatticeNode.start(config);
        return new NodeRunner.Node() {
            @Override
            public boolean awaitStopped() throws InterruptedException {
                return node.awaitStopped();
            }

            @Override
            public void stop() {
                node.stop();
            }
        };
    }

    /// Runs a command.
    ///
    /// @return the exit code
    static int run(
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment,
            NodeRunner runner,
            String... arguments) {
        if (arguments.length > 0 && arguments[0].equals(EtcdCommand.NAME)) {
            List<String> options = List.of(arguments).subList(1, arguments.length);
            try {
                return EtcdCommand.run(options, out, err, environment, runner);
            } catch (Exception e) {
                return failed(err, e);
            }
        }
        Path file = NodeStart.file(arguments);
        if (file == null) {
            return commandLine(out, err, environment, runner).execute(arguments);
        }
        try {
            return NodeStart.run(file, err, environment, runner);
        } catch (Exception e) {
            return failed(err, e);
        }
    }

    /// Builds the picocli parser with all subcommands.
    static CommandLine commandLine(
            PrintWriter out, PrintWriter err, Map<String, String> environment, NodeRunner runner) {
        return new CommandLine(new Main())
                .addSubcommand(new StartCommand(environment, runner))
                .addSubcommand(new InitCommand())
                .addSubcommand(
                        new CommandLine(new ConfigCommand())
                                .addSubcommand(new ConfigCheckCommand(environment)))
                .addSubcommand(
                        new CommandLine(new CpCommand())
                                .addSubcommand(new CpValidateCommand())
                                .addSubcommand(new CpShowCommand(environment))
                                .addSubcommand(new CpApplyCommand(environment)))
                .addSubcommand(
                        new CommandLine(new SnapshotCommand())
                                .addSubcommand(new SnapshotStatusCommand())
                                .addSubcommand(new SnapshotRestoreCommand()))
                .addSubcommand(new MigrateCommand())
                .addSubcommand(new VersionCommand())
                .addSubcommand(new CommandLine.HelpCommand())
                .registerConverter(Path.class, Main::path)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(out)
                .setErr(err)
                .setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF))
                .setExecutionExceptionHandler((failure, _, _) -> failed(err, failure));
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "a command is missing");
    }

    /// Converts an argument to a path. Rejects a blank argument, typically from an empty shell
    /// variable, which would otherwise mean the working directory.
    private static Path path(String text) {
        if (text.isBlank()) {
            throw new TypeConversionException("found nothing; allowed a path");
        }
        return Path.of(text);
    }

    private static int failed(PrintWriter err, Exception failure) {
        String message = failure.getMessage();
        err.println("lattice: " + (message == null ? failure.toString() : message));
        return FAILED;
    }

    /// Implements `lattice config`, the parent of the commands for configuration files.
    @Command(
            name = "config",
            description = "Commands about configuration files.",
            synopsisSubcommandLabel = "COMMAND")
    static final class ConfigCommand implements Runnable {
        @Spec private CommandSpec spec = CommandSpec.create();

        @Override
        public void run() {
            throw new ParameterException(spec.commandLine(), "a command is missing");
        }
    }
}
