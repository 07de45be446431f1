package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.recovery.LossCase.Build;
import io.lattice.it.sick.NodeFiles;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Three machines on loopback, each with a disk, the settings of its service, and a shell. It stands in for systemd. All
/// commands and their output go to the file `transcript`.
final class AdvisedMachines implements AutoCloseable {
    static final List<Integer> NODES = List.of(1, 2, 3);
    static final Duration LIMIT = Duration.ofMinutes(2);

    private static final Pattern SETTINGS =
            Pattern.compile(
                    "--initial-cluster=\\S+ --initial-cluster-state=\\w+|cluster\\.peers = \\[.*]");

    private final Path directory;
    private final LossCase setting;
    private final Map<Integer, Integer> clientPorts = new HashMap<>();
    private final Map<Integer, Integer> raftPorts = new HashMap<>();

    /// Each node's list of members, as an operator types it.
    private final Map<Integer, String> members = new HashMap<>();

    private final Map<Integer, ServerProcess> services = new HashMap<>();
    private int starts;

    AdvisedMachines(Path directory, LossCase setting) throws IOException {
        this.directory = directory;
        this.setting = setting;
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory.resolve("backup"));
        for (int node : NODES) {
            clientPorts.put(node, Ports.free());
            raftPorts.put(node, Ports.free());
        }
    }

    /// Starts the cluster for the first time.
    void build() {
        for (int node : NODES) {
            boolean grows = setting.build() == Build.KUBEADM;
            List<Integer> listed = grows ? NODES.subList(0, node) : NODES;
            configure(
                    node,
                    setting.build() == Build.LATTICE
                            ? "cluster.peers = [\"%s\"]".formatted(list(listed, "", "\", \""))
                            : "--initial-cluster=%s --initial-cluster-state=%s"
                                    .formatted(
                                            list(listed, "http://", ","),
                                            grows && node > 1 ? "existing" : "new"));
            if (grows && node > 1) {
                until(
                        1,
                        "etcdctl member add n%d --peer-urls=http://%s"
                                .formatted(node, raftAddress(node)));
            }
            start(node);
            if (grows) {
                until(node, "etcdctl endpoint health");
            }
        }
    }

    String list(List<Integer> nodes, String scheme, String separator) {
        return nodes.stream()
                .map(node -> "n" + node + "=" + scheme + raftAddress(node))
                .collect(Collectors.joining(separator));
    }

    private String raftAddress(int node) {
        return "127.0.0.1:" + raftPorts.get(node);
    }

    /// Takes the list of members from a sentence, if it has one.
    void configure(int node, String sentence) {
        Matcher given = SETTINGS.matcher(sentence);
        if (given.find()) {
            members.put(node, given.group());
        }
        if (setting.build() == Build.LATTICE) {
            write(
                    config(node),
                    """
                    cluster.node_id = "n%d"
                    cluster.raft_bind = "%s"
                    %s
                    listeners.grpc.bind = "127.0.0.1:%d"
                    listeners.grpc.insecure = true
                    paths.data_dir = "n%1$d/data"
                    paths.wal_dir = "n%1$d/wal"
                    telemetry.enabled = false
                    %s
                    """
                            .formatted(
                                    node,
                                    raftAddress(node),
                                    members.get(node),
                                    clientPorts.get(node),
                                    setting.backedUp()
                                            ? "backup = {to = \"backup\", interval = \"1s\"}"
                                            : ""),
                    StandardOpenOption.TRUNCATE_EXISTING);
        }
    }

    private Path config(int node) {
        return directory.resolve("n" + node + ".toml");
    }

    /// Gives all machines new addresses, and corrects them in all settings.
    void move() {
        for (int moved : NODES) {
            String former = raftAddress(moved);
            raftPorts.put(moved, Ports.free());
            members.replaceAll((_, list) -> list.replace(former, raftAddress(moved)));
        }
        NODES.forEach(node -> configure(node, ""));
    }

    /// Returns the options by which a command names a node.
    String options(int node) {
        return setting.build() == Build.LATTICE
                ? "--config " + config(node)
                : "-- --name=n%1$d --data-dir=%2$s/n%1$d/etcd --listen-client-urls=%3$s --advertise-client-urls=%3$s --listen-peer-urls=http://%4$s --initial-advertise-peer-urls=http://%4$s %5$s"
                        .formatted(
                                node,
                                directory,
                                "http://127.0.0.1:" + clientPorts.get(node),
                                raftAddress(node),
                                members.get(node));
    }

    /// Returns the variables that the service has, and that a shell lacks.
    String variables() {
        return setting.backedUp() && setting.build() != Build.LATTICE
                ? "LATTICE_BACKUP_TO=%s/backup LATTICE_BACKUP_INTERVAL=1s ".formatted(directory)
                : "";
    }

    boolean runs(int node) {
        return services.containsKey(node) && services.get(node).isAlive();
    }

    void start(int node) {
        if (!runs(node)) {
            String line =
                    "env "
                            + variables()
                            + program()
                            + (setting.build() == Build.LATTICE
                                    ? " start " + options(node)
                                    : " etcd" + options(node).substring(2));
            Path log = directory.resolve("%d-n%d.log".formatted(starts++, node));
            note(node, "start >" + log.getFileName(), "");
            services.put(
                    node,
                    ServerProcess.start(
                            "n" + node, List.of("sh", "-c", "exec " + line), Map.of(), log));
        }
    }

    private static String program() {
        return Tools.lattice().stream().collect(Collectors.joining("' '", "'", "'"));
    }

    void stop(int node) {
        note(node, "stop", "");
        if (runs(node)) {
            services.get(node).terminate(LIMIT);
        }
    }

    void kill(List<Integer> nodes) {
        ServerProcess.closeAll(nodes.stream().map(services::get).toList());
    }

    /// Copies a running node's disk at one instant.
    void takeImage(int node) {
        services.get(node).signal("STOP");
        run(node, "cp -a n%d image%<d".formatted(node)).orThrow();
        services.get(node).signal("CONT");
    }

    /// Waits until a starting node has come as far as it can without the others.
    void awaitStarted(int node) {
        Pattern progress = Pattern.compile("waiting for|joining|ready to serve|leader");
        Await.until(
                "n%d has started".formatted(node),
                LIMIT,
                () -> !runs(node) || progress.matcher(services.get(node).logText()).find(),
                this::logTails);
    }

    NodeFiles files(int node) {
        return new NodeFiles(List.of(directory.resolve("n" + node)));
    }

    NodeClient connect(int node) {
        return NodeClient.connect("127.0.0.1", clientPorts.get(node), null);
    }

    /// Puts a node's own paths and options into a command.
    String adapted(String command, int node) {
        return command.replaceAll(
                        "(?<= )(-- --|--config (?=\\S+$)).*",
                        Matcher.quoteReplacement(options(node)))
                .replaceAll(Pattern.quote(directory.toString()) + "/n\\d", directory + "/n" + node);
    }

    /// Runs a line in a node's shell.
    Command.Result run(int node, String line) {
        Command.Result result =
                Command.run(
                        LIMIT,
                        List.of(
                                "env",
                                "-C",
                                directory.toString(),
                                "TMPDIR=" + directory,
                                "PATH="
                                        + Tools.pinned("etcdctl").getParent()
                                        + ":"
                                        + System.getenv("PATH"),
                                "ETCDCTL_ENDPOINTS=http://127.0.0.1:" + clientPorts.get(node),
                                "bash",
                                "-ec",
                                "lattice() { %s \"$@\"; }; %s".formatted(program(), line)));
        note(node, line, result.out() + result.err());
        return new Command.Result(List.of(line), result.exit(), result.out(), result.err());
    }

    /// Repeats a line until it succeeds.
    void until(int node, String line) {
        Await.until(
                line + " succeeds",
                LIMIT,
                () -> run(node, line).orThrow().exit() == 0,
                this::logTails);
    }

    /// Waits until all nodes serve, and checks that they are the three voters of one cluster.
    void awaitOneCluster() {
        List<Long> clusters = new ArrayList<>();
        for (int node : NODES) {
            try (NodeClient client = connect(node)) {
                Await.until(
                        "n%d serves, and lists three voters".formatted(node),
                        LIMIT,
                        () -> {
                            client.linearizableProbe();
                            return client
                                    .cluster(5)
                                    .memberList(MemberListRequest.getDefaultInstance())
                                    .getMembersList()
                                    .stream()
                                    .map(member ->
                                            member.getName()
                                                    + (member.getIsLearner() ? " learns" : ""))
                                    .sorted()
                                    .toList()
                                    .equals(List.of("n1", "n2", "n3"));
                        },
                        this::logTails);
                clusters.add(client.status().getHeader().getClusterId());
            }
        }
        assertThat(clusters).containsOnly(clusters.getFirst());
    }

    /// Returns a node whose log tells the operator to ask for advice there.
    Optional<Integer> callingForAdvice() {
        return services.keySet().stream()
                .filter(node ->
                        !runs(node)
                                && services.get(node)
                                        .logText()
                                        .contains("Run `lattice recover` here"))
                .findFirst();
    }

    String logTails() {
        return "see "
                + directory
                + services.values().stream()
                        .map(service -> "\n" + service.logTail(8))
                        .collect(Collectors.joining());
    }

    private void note(int node, String line, String output) {
        write(
                directory.resolve("transcript"),
                "%tT n%d$ %s%n%s".formatted(System.currentTimeMillis(), node, line, output),
                StandardOpenOption.APPEND);
    }

    private static void write(Path file, String text, StandardOpenOption mode) {
        try {
            Files.writeString(file, text, StandardOpenOption.CREATE, mode);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        ServerProcess.closeAll(List.copyOf(services.values()));
    }
}
