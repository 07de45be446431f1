package io.lattice.it.cluster;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Runs the `lattice` commands of shell scripts in one JVM that stays. That JVM is apart from the
/// test's, because relative paths need the scripts' working directory.
///
/// A script writes its call into a new folder, sends that folder's name through a named pipe, and
/// waits for the exit status on another one.
public final class ShellCommands implements AutoCloseable {
    private static final String CALLS = "calls.pipe";

    /// The function passes no input. `exec lattice` ignores a function, and so gets a real process.
    private static final String FUNCTION =
            """
            lattice() {
                local call status
                call=$(mktemp -d -p . .call.XXXXXX)
                printf '%s\\0' "$@" >"$call/arguments"
                env -0 >"$call/environment"
                mkfifo "$call/status"
                echo "$call" >CALLS
                status=$(<"$call/status")
                cat "$call/err" >&2
                cat "$call/out"
                rm -r "$call"
                return "$status"
            }
            """
                    .replace("CALLS", CALLS);

    private final @Nullable ServerProcess server;

    /// Starts the JVM for the scripts that run in a directory, unless each command is to be a process.
    public ShellCommands(Path directory) {
        List<String> lattice = Tools.lattice();
        if (Invocation.of(lattice) == null) {
            server = null;
            return;
        }
        Command.run(Duration.ofMinutes(1), List.of("mkfifo", directory.resolve(CALLS).toString()))
                .orThrow();
        List<String> command = new ArrayList<>(List.of("env", "-C", directory.toString()));
        command.addAll(lattice.subList(0, lattice.indexOf("-cp")));
        // The class cache fits only the nodes' class path.
        command.removeIf(option -> option.startsWith("-XX:AOTCache="));
        command.addAll(
                List.of(
                        "-cp",
                        System.getProperty("java.class.path"),
                        ShellCommands.class.getName()));
        server =
                ServerProcess.start(
                        "commands", command, Map.of(), directory.resolve("commands.log"));
    }

    /// Returns the lines that a script for bash has to begin with.
    public String preamble() {
        return server == null ? "" : FUNCTION;
    }

    /// Serves one call after the other.
    static void main(String[] arguments) throws IOException, InterruptedException {
        // A pipe that is also open for writing does not end when a caller closes it.
        try (RandomAccessFile calls = new RandomAccessFile(CALLS, "rw")) {
            while (true) {
                serve(Path.of(calls.readLine()));
            }
        }
    }

    private static void serve(Path call) throws IOException, InterruptedException {
        Map<String, String> environment = new HashMap<>();
        for (String variable : words(call.resolve("environment"))) {
            String[] parts = variable.split("=", 2);
            environment.put(parts[0], parts[1]);
        }
        Invocation invocation = new Invocation(words(call.resolve("arguments")), environment);
        int status =
                new EmbeddedLattice("command", invocation, call.resolve("out"), call.resolve("err"))
                        .waitFor();
        Files.writeString(call.resolve("status"), Integer.toString(status));
    }

    private static List<String> words(Path file) throws IOException {
        List<String> parts = Splitter.on('\0').splitToList(Files.readString(file));
        return parts.subList(0, parts.size() - 1);
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
