package io.lattice.it.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Does to processes what the Helm chart does to pods: all nodes have `initial_state = "managed"`
/// and the same peers, and only `lattice resize` changes the members.
@Tag(Needs.GO)
class ManagedClusterTest {
    private final List<Integer> clientPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    private final List<Integer> peerPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    private final Map<Integer, ServerProcess> nodes = new TreeMap<>();
    private int starts;

    @TempDir private Path directory = Path.of("");

    @AfterEach
    void stop() {
        nodes.values().forEach(ServerProcess::close);
    }

    @Test
    @Tag("faults")
    void growsShrinksAndGrowsAgainOnTheDirectoriesThatWereLeft() throws IOException {
        start(0, 1);
        await(0, "put", "kept", "value");
        node(0).kill();

        // Two of three are a majority, which would found a second cluster after five seconds.
        start(1, 3);
        start(2, 3);
        Await.until(
                "n1 has twice reported that it waits",
                Machines.LIMIT,
                () ->
                        node(1).logText()
                                        .lines()
                                        .filter(it -> it.contains("to bootstrap group"))
                                        .count()
                                >= 2,
                this::logTails);
        assertThat(node(1).logText()).doesNotContain("ready to serve");

        start(0, 3);
        resize(3).orThrow();
        assertThat(await(1, "get", "kept")).contains("value");
        assertThat(await(2, "get", "kept")).contains("value");
        resize(3, "--shrink-from=3", "--before-restart").orThrow();

        // A rolling restart is safe only if it begins with the member that is down.
        node(2).kill();
        resize(3, "--shrink-from=3", "--before-restart").orThrow();
        Command.Result unsafe =
                resize(List.of(2, 0, 1), "--shrink-from=3", "--before-restart", "--timeout=1");
        assertThat(unsafe.exit()).isEqualTo(1);
        assertThat(unsafe.err()).contains("would make the cluster lose quorum");

        Command.Result refused = resize(List.of(0, 2), "--shrink-from=3", "--timeout=1");
        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.err()).contains("to be healthy: [n2]");

        // n1 learns of its removal, and n2 does not.
        resize(1, "--shrink-from=3").orThrow();
        assertThat(node(1).awaitExit(Machines.LIMIT)).isZero();
        assertThat(await(0, "member", "list").lines()).hasSize(1);
        await(0, "put", "later", "value");

        start(1, 3);
        start(2, 3);
        awaitLog(1, "waits to be added again");
        awaitLog(2, "waits to be added again");
        resize(3).orThrow();
        assertThat(await(1, "get", "later")).contains("value");
        assertThat(await(2, "get", "later")).contains("value");
        assertThat(directory.resolve("n1/data.removed")).isNotEmptyDirectory();
    }

    @Test
    @Tag("faults")
    void aRestoredMajorityDoesNotWaitForTheLastNode() throws IOException {
        String snapshot = directory.resolve("saved.db").toString();
        start(0, 1);
        await(0, "put", "kept", "value");
        await(0, "snapshot", "save", snapshot);
        node(0).kill();

        for (int index : List.of(1, 2)) {
            List<String> restore = new ArrayList<>(Tools.lattice());
            restore.addAll(
                    List.of(
                            "snapshot",
                            "restore",
                            snapshot,
                            "--data-dir=" + directory.resolve("n" + index + "/data")));
            Command.run(Machines.LIMIT, restore).orThrow();
            start(index, 3);
        }

        assertThat(await(1, "get", "kept")).contains("value");
    }

    @Test
    @Tag("faults")
    void restoresOnlyIfEveryPeerIsKnownToBeEmpty() throws IOException {
        run(0, 1, Map.of("LATTICE_BACKUP_TO", directory.resolve("backup").toString()), "start");
        await(0, "put", "kept", "value");
        client("", "backup", "now").orThrow();

        restoreIfLost(1);
        assertThat(node(1).awaitExit(Machines.LIMIT)).isZero();
        assertThat(node(1).logText()).contains("the cluster is running");

        node(0).kill();
        restoreIfLost(1);
        restoreIfLost(0);
        assertThat(node(0).awaitExit(Machines.LIMIT)).isZero();
        assertThat(node(0).logText()).contains("this node already has data");
        awaitLog(1, "n0 does not respond");
        assertThat(directory.resolve("n1/data")).doesNotExist();

        Files.move(directory.resolve("n0"), directory.resolve("lost"));
        start(0, 2);
        assertThat(node(1).awaitExit(Machines.LIMIT)).isZero();
        assertThat(node(1).logText()).contains("restored tenant default at revision 2");
    }

    @Test
    @Tag("faults")
    void enablesAuthenticationOnceAndThenKeepsThePassword() throws IOException {
        start(0, 1);
        await(0, "put", "kept", "value");
        await(0, "user", "add", "root", "--no-password");

        client("first", "enable-auth").orThrow();
        client("second", "enable-auth").orThrow();

        assertThat(await(0, "--user=root:first", "get", "kept")).contains("value");
        assertThat(new Etcdctl(clientUrl(0), null).run("get", "kept").err())
                .contains("user name is empty");
    }

    @Test
    void needsNoClusterUnlessItShrinks() {
        assertThat(resize(3, "--shrink-from=3").orThrow().out()).contains("is not shrinking");
        assertThat(resize(3, "--shrink-from=$(REPLICAS)", "--before-restart").orThrow().out())
                .contains("no member is running yet");
    }

    @Test
    @Tag("faults")
    void allowsTheRestartOfAClusterThatIsDown() {
        assertThat(resize(3, "--shrink-from=3", "--before-restart").orThrow().out())
                .contains("whether the cluster regains quorum", "done");
    }

    private Command.Result client(String password, String... arguments) {
        List<String> command = new ArrayList<>(List.of("env", "ETCDCTL_PASSWORD=" + password));
        command.addAll(Tools.lattice());
        command.addAll(List.of(arguments));
        command.add("--endpoints=" + clientUrl(0));
        return Command.run(Machines.LIMIT, command);
    }

    private void restoreIfLost(int index) throws IOException {
        run(
                index,
                2,
                Map.of(),
                "backup",
                "restore",
                "--if-cluster-lost",
                "--from=" + directory.resolve("backup"),
                "--data-dir=" + directory.resolve("n" + index + "/data"));
    }

    private void start(int index, int size) throws IOException {
        run(index, size, Map.of(), "start");
    }

    /// Starts a command with a node's configuration.
    private void run(int index, int size, Map<String, String> environment, String... arguments)
            throws IOException {
        Path file = Files.createDirectories(directory.resolve("n" + index)).resolve("lattice.toml");
        IntFunction<String> peer = i -> "\"n%d=127.0.0.1:%d\"".formatted(i, peerPorts.get(i));
        Files.writeString(
                file,
                """
                cluster.node_id = "n%d"
                cluster.initial_state = "managed"
                cluster.raft_bind = "127.0.0.1:%d"
                cluster.peers = %s
                listeners.grpc.bind = "127.0.0.1:%d"
                listeners.grpc.insecure = true
                telemetry.enabled = false
                paths.data_dir = "data"
                paths.wal_dir = "wal"
                """
                        .formatted(
                                index,
                                peerPorts.get(index),
                                IntStream.range(0, size).mapToObj(peer).toList(),
                                clientPorts.get(index)));
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(arguments));
        command.addAll(List.of("--config", file.toString()));
        Path log = directory.resolve(starts++ + ".log");
        nodes.put(index, ServerProcess.start("n" + index, command, environment, log));
    }

    private Command.Result resize(int size, String... options) {
        return resize(IntStream.range(0, size).boxed().toList(), options);
    }

    private Command.Result resize(List<Integer> members, String... options) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.add("resize");
        for (int index : members) {
            command.add("--peer-urls=http://127.0.0.1:" + peerPorts.get(index));
            command.add("--endpoints=" + clientUrl(index));
        }
        command.addAll(List.of(options));
        return Command.run(Machines.LIMIT, command);
    }

    private String clientUrl(int index) {
        return "http://127.0.0.1:" + clientPorts.get(index);
    }

    private ServerProcess node(int index) {
        return Objects.requireNonNull(nodes.get(index), "it was started");
    }

    /// Repeats a command of etcdctl until it succeeds, and returns its output.
    private String await(int index, String... arguments) {
        String[] out = {""};
        Await.until(
                "etcdctl " + String.join(" ", arguments) + " succeeds on n" + index,
                Machines.LIMIT,
                () -> {
                    Command.Result result = new Etcdctl(clientUrl(index), null).run(arguments);
                    out[0] = result.out();
                    return result.exit() == 0;
                },
                this::logTails);
        return out[0];
    }

    private void awaitLog(int index, String text) {
        Await.until(
                "the log of n" + index + " says: " + text,
                Machines.LIMIT,
                () -> node(index).logText().contains(text),
                this::logTails);
    }

    private String logTails() {
        return nodes.values().stream().map(it -> it.logTail(25)).collect(Collectors.joining());
    }
}
