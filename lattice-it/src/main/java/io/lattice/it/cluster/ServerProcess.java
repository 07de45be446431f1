package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// A background process of a test, usually a server, whose output goes to a log file. It is killed
/// when this JVM exits, unless the JVM itself receives SIGKILL. Not thread-safe, but any thread may
/// call [#kill()].
public final class ServerProcess implements AutoCloseable {
    private static final Set<ServerProcess> ALIVE = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ALIVE.forEach(ServerProcess::kill), "kill-servers"));
    }

    private final String name;
    private final Process process;
    private final Path log;

    private ServerProcess(String name, Process process, Path log) {
        this.name = name;
        this.process = process;
        this.log = log;
    }

    /// Starts `command` with nothing on its standard input; standard output and error are appended to `log`.
    public static ServerProcess start(
            String name, List<String> command, Map<String, String> environment, Path log) {
        return start(
                name,
                command,
                environment,
                log,
                ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
    }

    /// Starts a command line of Lattice in this JVM if that is [possible][Invocation#of],
    /// and otherwise as a process. The test must not kill it or send it a signal.
    public static ServerProcess embed(String name, List<String> command, Path log) {
        Invocation invocation = Invocation.of(command);
        if (invocation == null) {
            return start(name, command, Map.of(), log);
        }
        try {
            Files.createDirectories(log.toAbsolutePath().getParent());
            return new ServerProcess(name, new EmbeddedLattice(name, invocation, log, log), log);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command, e);
        }
    }

    /// Starts `command`, which receives input through [#type]. Standard output and error are
    /// appended to `log`.
    public static ServerProcess startInteractive(String name, List<String> command, Path log) {
        return start(name, command, Map.of(), log, ProcessBuilder.Redirect.PIPE);
    }

    private static ServerProcess start(
            String name,
            List<String> command,
            Map<String, String> environment,
            Path log,
            ProcessBuilder.Redirect input) {
        try {
            Files.createDirectories(log.toAbsolutePath().getParent());
            ProcessBuilder builder =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectInput(input)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
            builder.environment().putAll(environment);
            StartCount.noteProcess(command);
            ServerProcess started = new ServerProcess(name, builder.start(), log);
            ALIVE.add(started);
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command, e);
        }
    }

    public String name() {
        return name;
    }

    /// Writes a line to the process's standard input.
    public void type(String line) {
        try {
            process.outputWriter(StandardCharsets.UTF_8).append(line).append('\n').flush();
        } catch (IOException e) {
            throw new UncheckedIOException(name + " takes no input", e);
        }
    }

    public long pid() {
        requireOwnProcess();
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /// Returns the path of the log file.
    public Path log() {
        return log;
    }

    /// Sends SIGKILL to the process and all that it started, and waits until it is gone.
    public void kill() {
        requireOwnProcess();
        close();
    }

    void requireOwnProcess() {
        if (process instanceof EmbeddedLattice) {
            // An exception would count as "not yet" in a condition that is awaited.
            throw new AssertionError(
                    name + " runs in the test's JVM; this test needs @OwnProcesses");
        }
    }

    /// Closes several at once, so that none outlives another for long.
    public static void closeAll(List<ServerProcess> all) {
        all.forEach(ServerProcess::beginClosing);
        all.forEach(ServerProcess::close);
    }

    private void beginClosing() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }

    /// Sends a signal by its name, such as `STOP`, to the process and all that it started.
    public void signal(String signal) {
        process.descendants().forEach(child -> send(signal, child.pid()));
        send(signal, pid());
    }

    private static void send(String signal, long pid) {
        // Not every machine has the program kill, but every shell has the command.
        Command.run(Duration.ofSeconds(10), List.of("sh", "-c", "kill -" + signal + " " + pid))
                .orThrow();
    }

    /// Sends SIGTERM and waits until the process has ended.
    ///
    /// @return the exit code
    /// @throws Await.AwaitTimeoutException if it is still there after `limit`
    public int terminate(Duration limit) {
        process.destroy();
        return awaitExit(limit);
    }

    /// Waits until the process has ended by itself.
    ///
    /// @return the exit code
    /// @throws Await.AwaitTimeoutException if it is still there after `limit`
    public int awaitExit(Duration limit) {
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new Await.AwaitTimeoutException(
                        "%s has not ended after %d ms%n%s"
                                .formatted(name, limit.toMillis(), logTail(60)),
                        null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Await.AwaitTimeoutException("interrupted while waiting for " + name, e);
        }
        ALIVE.remove(this);
        return process.exitValue();
    }

    /// Returns the whole log of a process.
    public String logText() {
        requireOwnProcess();
        return sharedLogText();
    }

    /// Returns the whole log. That of an embedded node also has [its neighbours' lines][NodeLogs].
    public String sharedLogText() {
        try {
            return Files.exists(log)
                    ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
                    : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the last `lines` lines of the log under a heading.
    public String logTail(int lines) {
        List<String> all = sharedLogText().lines().toList();
        return "---- %s (%s, %s), end of %s%n%s"
                .formatted(
                        name,
                        process instanceof EmbeddedLattice ? "embedded" : "pid " + process.pid(),
                        process.isAlive() ? "alive" : "exit " + process.exitValue(),
                        log,
                        String.join(
                                System.lineSeparator(),
                                all.subList(Math.max(0, all.size() - lines), all.size())));
    }

    /// Kills a process or stops an embedded node, and waits for the end.
    @Override
    public void close() {
        beginClosing();
        awaitExit(Duration.ofSeconds(60));
    }
}
