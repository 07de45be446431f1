package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.MemberList;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A cluster grows, shrinks and is backed up by the calls that etcd-operator 0.2 and a sidecar make, in their order, with the options and
/// variables that the operator's pods have: on Lattice as on the real etcd.
@Tag("faults")
class OperatorCallsTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int SIZE = 3;
    private static final Pattern MEMBER = Pattern.compile("\"member_id\":(\\d+)");
    private static final Pattern LEADER = Pattern.compile("\"leader\":(\\d+)");
    private static final Pattern REVISION = Pattern.compile("\"revision\":(\\d+)");

    private final Path directory = ServerFolder.of(OperatorCallsTest.class.getSimpleName());
    private final List<Integer> clients =
            IntStream.range(0, SIZE).mapToObj(_ -> Ports.free()).toList();
    private final List<Integer> peers =
            IntStream.range(0, SIZE).mapToObj(_ -> Ports.free()).toList();
    private final List<ServerProcess> pods = new ArrayList<>();

    @AfterEach
    void stop() {
        pods.forEach(ServerProcess::close);
        pods.clear();
    }

    @Test
    void aClusterGrowsAndShrinks() throws IOException {
        List<String> expected = growAndShrink(List.of(Tools.pinned("etcd").toString()));
        List<String> found =
                growAndShrink(Stream.concat(Tools.lattice().stream(), Stream.of("etcd")).toList());

        assertThat(found).isEqualTo(expected);
    }

    private List<String> growAndShrink(List<String> program) throws IOException {
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);
        List<String> seen = new ArrayList<>();
        pods.add(start(program, 0, "new"));
        seen.add(health());
        while (pods.size() < SIZE) {
            assertThat(change("add", "pod-" + pods.size(), "--learner", peerUrls()))
                    .contains("added as learner");
            endWhileJoining(program);
            pods.add(start(program, pods.size(), "existing"));
            seen.add(health());
            promote(pods.size() - 1);
            seen.add(health());
        }
        pods.get(1).kill();
        pods.set(1, start(program, 1, "existing"));
        seen.add(health());
        assertThat(change("remove", memberId(SIZE - 1))).contains("removed");
        pods.removeLast().close();
        seen.add(health());
        seen.addAll(backUp());
        stop();
        return seen;
    }

    /// What etcd-backup-restore 0.33, which runs beside etcd in a pod, calls: a snapshot, all changes from its revision on, and a
    /// defragmentation of each member.
    private List<String> backUp() {
        Path file = directory.resolve("snapshot.db");
        Etcdctl all = client(0, pods.size());
        var _ = all.run("put", "before", "1").orThrow();
        var _ = client(0, 1).run("snapshot", "save", file.toString()).orThrow();
        String snapshot =
                Command.run(
                                LIMIT,
                                List.of(
                                        Tools.pinned("etcdutl").toString(),
                                        "snapshot",
                                        "status",
                                        file.toString(),
                                        "-w",
                                        "json"))
                        .orThrow()
                        .out();
        String revision = id(snapshot, REVISION);
        var _ = all.run("put", "after", "2").orThrow();
        var _ = all.run("del", "before").orThrow();
        List<String> changes =
                all.linesOf(
                        List.of("watch", "", "--prefix", "--rev=" + (Long.parseLong(revision) + 1)),
                        5);
        assertThat(all.run("defrag").exit()).isZero();
        assertThat(changes).containsExactly("PUT", "after", "2", "DELETE", "before");
        return Stream.concat(Stream.of(revision), changes.stream()).toList();
    }

    /// Tries again while members haven't been connected for long enough, as the operator does.
    private String change(String... arguments) {
        Etcdctl client = client(0, Math.min(pods.size(), SIZE - 1));
        String[] command =
                Stream.concat(Stream.of("member"), Stream.of(arguments)).toArray(String[]::new);
        AtomicReference<String> out = new AtomicReference<>();
        Await.until(
                "member " + String.join(" ", arguments),
                LIMIT,
                () -> {
                    Command.Result result = client.run(command);
                    out.set(result.out());
                    return result.exit() == 0;
                });
        return out.get();
    }

    private String memberId(int pod) {
        return Long.toHexString(Long.parseUnsignedLong(id(status(pod), MEMBER)));
    }

    private String peerUrls() {
        return "--peer-urls=http://localhost:" + peers.get(pods.size());
    }

    /// A member that has begun to join, and has something on its disk.
    private void endWhileJoining(List<String> program) {
        int index = pods.size();
        Path folder = directory.resolve("pod-" + index);
        try (ServerProcess joining = start(program, index, "existing")) {
            Await.until(
                    "pod-" + index + " has begun",
                    LIMIT,
                    () -> Files.exists(folder.resolve("member/wal")),
                    () -> joining.logTail(30));
            joining.kill();
        }
    }

    /// Only the first one knows the cluster's token: `member add` doesn't print it.
    private ServerProcess start(List<String> program, int index, String state) {
        String members =
                IntStream.rangeClosed(0, index)
                        .mapToObj(i -> "pod-%d=http://localhost:%d".formatted(i, peers.get(i)))
                        .collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(program);
        command.addAll(
                List.of(
                        "--name=pod-" + index,
                        "--listen-peer-urls=http://0.0.0.0:" + peers.get(index),
                        "--listen-client-urls=http://0.0.0.0:" + clients.get(index),
                        "--initial-advertise-peer-urls=http://localhost:" + peers.get(index),
                        "--advertise-client-urls=http://localhost:" + clients.get(index)));
        if (state.equals("new")) {
            command.add("--initial-cluster-token=first of all");
        }
        return ServerProcess.start(
                "pod-" + index,
                command,
                Map.of(
                        "ETCD_INITIAL_CLUSTER_STATE",
                        state,
                        "ETCD_INITIAL_CLUSTER",
                        members,
                        "ETCD_DATA_DIR",
                        directory.resolve("pod-" + index).toString()),
                directory.resolve("pod-%d.log".formatted(index)));
    }

    /// Once all answer: how many lead, and who learns.
    private String health() {
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < pods.size(); i++) {
            int pod = i;
            Await.until(
                    "pod-" + pod + " is healthy",
                    LIMIT,
                    () ->
                            client(pod, pod + 1).run("get", "health", "--consistency=s").exit() == 0
                                    && LEADER.matcher(status(pod)).find(),
                    () -> pods.get(pod).logTail(30));
            answers.add(status(pod));
        }
        long leaders = answers.stream().filter(it -> id(it, MEMBER).equals(id(it, LEADER))).count();
        return "%d pods, %d lead, learners: %s; members: %s"
                .formatted(
                        answers.size(),
                        leaders,
                        answers.stream().map(OperatorCallsTest::isLearner).toList(),
                        MemberList.complete(() -> client(0, 1).run("member", "list")));
    }

    /// As soon as its revision is nearly the leader's.
    private void promote(int learner) {
        Await.until(
                "pod-" + learner + " is a voter",
                LIMIT,
                () ->
                        revision(learner) >= 0.9 * revision(0)
                                && client(0, learner)
                                                .run("member", "promote", memberId(learner))
                                                .exit()
                                        == 0,
                () -> pods.get(learner).logTail(30));
        Await.until(
                "pod-" + learner + " knows it",
                LIMIT,
                () -> LEADER.matcher(status(learner)).find() && !isLearner(status(learner)));
    }

    private static boolean isLearner(String status) {
        return status.contains("\"isLearner\":true");
    }

    private long revision(int pod) {
        return Long.parseLong(id(status(pod), REVISION));
    }

    private static String id(String status, Pattern field) {
        Matcher matcher = field.matcher(status);
        assertThat(matcher.find()).as(status).isTrue();
        return matcher.group(1);
    }

    private String status(int pod) {
        Command.Result status = client(pod, pod + 1).run("endpoint", "status", "-w", "json");
        return status.exit() == 0 ? status.out() : "";
    }

    /// Of the pods from one to before another.
    private Etcdctl client(int from, int to) {
        return new Etcdctl(
                clients.subList(from, to).stream()
                        .map(port -> "http://localhost:" + port)
                        .collect(Collectors.joining(",")),
                null);
    }
}
