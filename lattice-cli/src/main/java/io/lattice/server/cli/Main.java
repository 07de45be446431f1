package io.lattice.server.cli;

import io.lattice.cli.client.TlsWarmUp;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.raft.connections.EventLoops;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// The entry point of the program `lattice`. [LatticeCommand] has the subcommands. If the first
/// argument is `etcd`, [EtcdCommand] interprets the remaining arguments as etcd's options instead.
public final class Main {
    /// The exit code for success.
    static final int DONE = 0;

    /// The exit code for failure.
    static final int FAILED = 1;

    /// The exit code for wrong usage or an invalid configuration.
    static final int MISUSED = 2;

    /// The property that names a configuration file to load and discard. The class cache is
    /// recorded from one process that runs as `etcd`, and this adds what `lattice start` needs.
    private static final String REHEARSED_CONFIG = "lattice.rehearsedConfig";

    /// The property that names a file of command lines to run first, for the class cache of the commands.
    private static final String REHEARSED_COMMANDS = "lattice.rehearsedCommands";

    private Main() {}

    /// Runs a command and ends the process with its exit code.
    public static void main(String[] arguments) {
        if (!runsNode(arguments)) {
            TlsWarmUp.begin();
        }
        Logging.useLogback();
        EventLoops.fitToProcessors();
        OutputStream out = StandardStreams.following(() -> System.out);
        OutputStream err = StandardStreams.following(() -> System.err);
        rehearseCommands(out, err);
        int status = runIn(HostProcess.REAL, out, err, System.getenv(), arguments);
        if (hasLostOutput(arguments)) {
            System.err.println(
                    "lattice: could not write to standard output, so the output is incomplete. If you redirected it to a file, check the free space on that disk.");
            status = Math.max(status, FAILED);
        }
        System.exit(status);
    }

    /// Runs a command or a node, and returns the exit code instead of ending the process.
    public static int runIn(
            HostProcess process,
            OutputStream out,
            OutputStream err,
            Map<String, String> environment,
            String... arguments) {
        PrintWriter results = terminal(out);
        NodeRunner runner = new NodeRunner(new NodeStarter(), process);
        int status = run(results, terminal(err), environment, runner, arguments);
        results.flush();
        return status;
    }

    private static boolean runsNode(String... arguments) {
        return arguments.length > 0 && List.of("start", EtcdCommand.NAME).contains(arguments[0]);
    }

    /// A node's output is its log. A pipe fails only if its reader, such as `head`, has seen enough.
    private static boolean hasLostOutput(String... arguments) {
        if (!System.out.checkError() || runsNode(arguments)) {
            return false;
        }
        try {
            return !Files.readSymbolicLink(Path.of("/proc/self/fd/1"))
                    .toString()
                    .startsWith("pipe:");
        } catch (IOException closed) {
            return true;
        }
    }

    /// Returns a writer that escapes control characters, so that keys and names from a cluster or
    /// file cannot control the terminal.
    private static PrintWriter terminal(OutputStream stream) {
        return new PrintWriter(
                VisibleText.writer(new OutputStreamWriter(stream, StandardCharsets.UTF_8)), true);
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
                rehearseConfig();
                return EtcdCommand.run(options, out, err, environment, runner);
            } catch (Exception e) {
                return failed(err, e);
            }
        }
        Path file = NodeStart.file(arguments);
        if (file == null) {
            return LatticeCommand.execute(out, err, environment, runner, arguments);
        }
        try {
            return NodeStart.run(file, err, environment, runner);
        } catch (Exception e) {
            return failed(err, e);
        }
    }

    private static void rehearseCommands(OutputStream out, OutputStream err) {
        String file = System.getProperty(REHEARSED_COMMANDS);
        if (file == null) {
            return;
        }
        try {
            for (String line : Files.readAllLines(Path.of(file))) {
                runIn(HostProcess.REAL, out, err, System.getenv(), line.split(" ", -1));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void rehearseConfig() throws ConfigException {
        String file = System.getProperty(REHEARSED_CONFIG);
        if (file != null) {
            ConfigLoader.load(Path.of(file), Map.of(), Map.of());
        }
    }

    /// Prints a failure's message and returns the exit code.
    static int failed(PrintWriter err, Exception failure) {
        String message = failure.getMessage();
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            message += ": " + FileFailures.reason(file);
        }
        err.println(
                "lattice: "
                        + Sentences.withOneInternalError(
                                message == null ? failure.toString() : message));
        if (failure instanceof IllegalStateException || failure instanceof NullPointerException) {
            err.println(
                    "lattice: this error is unexpected. Unless it names a cause, report a bug with the command and the output of `lattice version`.");
        }
        return FAILED;
    }
}
