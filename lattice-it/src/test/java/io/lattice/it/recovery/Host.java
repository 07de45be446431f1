package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// One of the [PageMachines], with an administrator's shell. It stands in for systemd. All commands and
/// their output go to the file `transcript`, beside the nodes' logs.
final class Host {

    static final Duration LIMIT = Duration.ofMinutes(3);
    static final String READY = "ready to serve client requests";
    static final String START = "systemctl start lattice";
    static final String STOP = "systemctl stop lattice";

    private final PageMachines machines;
    private final String name;
    private final String endpoints;
    private final List<ServerProcess> processes = new ArrayList<>();
    private @Nullable ServerProcess service;

    Host(PageMachines machines, String name, String endpoints) {
        this.machines = machines;
        this.name = name;
        this.endpoints = endpoints;
    }

    String name() {
        return name;
    }

    /// Returns a shell whose short commands go only to this host's node.
    Host alone() {
        return new Host(machines, name, "https://localhost:2379");
    }

    /// Runs commands that must all succeed, and returns their output.
    String run(String script) {
        StringBuilder output = new StringBuilder();
        for (String part : script.splitWithDelimiters("(?m)^systemctl .*$", 0)) {
            switch (part.strip()) {
                case "" -> {}
                case START -> start();
                case STOP -> stop();
                default -> output.append(attempt(part).orThrow().out());
            }
        }
        return output.toString();
    }

    /// Runs commands of which one must fail, and returns their output.
    String refused(String script) {
        Command.Result result = attempt(script);
        assertThat(result.exit()).as("%s%n%s", script, result.out()).isPositive();
        return result.out();
    }

    /// Repeats commands until their output has some words, and returns that output.
    String until(String script, String words) {
        return until(script, words, output -> output.contains(words));
    }

    private String until(String script, String words, Predicate<String> expected) {
        String[] output = {""};
        Await.until(
                "'%s' prints '%s'".formatted(script, words),
                Duration.ofSeconds(90),
                () -> {
                    output[0] = attempt(script).out();
                    return expected.test(output[0]);
                },
                () -> output[0]);
        return output[0];
    }

    /// Repeats a script with `lattice status` until it finds nothing. The elections of a recovery may leave a warning.
    String untilHealthy(String script) {
        Pattern finding = Pattern.compile("(?m)^(PROBLEM: |Warning: (?!In the last))");
        return until(
                script,
                "a healthy status",
                output -> output.contains("The cluster ") && !finding.matcher(output).find());
    }

    /// Runs commands of which the last one keeps running, and waits until that prints some words.
    ServerProcess keepRunning(String script, String words) {
        int last = script.lastIndexOf('\n') + 1;
        run(script.substring(0, last));
        ServerProcess process = spawn(script.substring(last));
        awaitLog(process, words);
        return process;
    }

    void awaitReady() {
        assertThat(service).isNotNull();
        awaitLog(service, READY);
    }

    static void awaitLog(ServerProcess process, String words) {
        Await.until(
                process.name() + " prints '" + words + "'",
                LIMIT,
                () -> !process.isAlive() || process.sharedLogText().contains(words),
                () -> process.logTail(30));
        assertThat(process.sharedLogText()).contains(words);
    }

    /// Ends all that runs on some hosts, at once. Processes are killed, and embedded nodes are stopped.
    static void takeDown(Collection<Host> hosts) {
        ServerProcess.closeAll(hosts.stream().flatMap(host -> host.processes.stream()).toList());
    }

    static void loseDisks(List<Host> hosts) {
        takeDown(hosts);
        hosts.forEach(host -> host.run("rm -rf /var/lib/lattice; mkdir /var/lib/lattice"));
    }

    private void start() {
        if (service == null || !service.isAlive()) {
            List<String> command = new ArrayList<>(Tools.lattice());
            command.addAll(
                    List.of("start", "--config", machines.map(name, "/etc/lattice/lattice.toml")));
            service = ServerProcess.embed(name, command, nextLog(START));
            processes.add(service);
        }
    }

    private void stop() {
        if (service != null && service.isAlive()) {
            assertThat(service.terminate(LIMIT)).as(service.logTail(30)).isZero();
            note(STOP, "");
        }
    }

    private Path nextLog(String command) {
        Path log = machines.directory().resolve(name + "-" + processes.size() + ".log");
        note(command + " >" + log.getFileName(), "");
        return log;
    }

    private ServerProcess spawn(String command) {
        processes.add(
                ServerProcess.start(name, shell("exec " + command), Map.of(), nextLog(command)));
        return processes.getLast();
    }

    private Command.Result attempt(String script) {
        Command.Result result = Command.run(LIMIT, shell(script));
        note(script, result.out());
        return new Command.Result(
                List.of(name + ":", script), result.exit(), result.out(), result.err());
    }

    /// Leaves out this machine's variables, such as those of a proxy.
    private List<String> shell(String script) {
        Path directory = machines.directory();
        return List.of(
                "env",
                "-i",
                "-C",
                directory.toString(),
                "PATH=%s/bin:%s:%s"
                        .formatted(
                                directory,
                                Tools.pinned("etcdctl").getParent(),
                                System.getenv("PATH")),
                "TMPDIR=" + directory,
                "ETCDCTL_ENDPOINTS=" + machines.map(name, endpoints),
                "ETCDCTL_CACERT=ca.crt",
                "ETCDCTL_CERT=client.crt",
                "ETCDCTL_KEY=client.key",
                "ETCDCTL_DIAL_TIMEOUT=20s",
                "ETCDCTL_COMMAND_TIMEOUT=30s",
                "bash",
                "-eo",
                "pipefail",
                "-c",
                machines.preamble() + machines.map(name, script));
    }

    private void note(String script, String output) {
        try {
            Files.writeString(
                    machines.directory().resolve("transcript"),
                    "%tT %s$ %s%n%s"
                            .formatted(System.currentTimeMillis(), name, script.strip(), output),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
