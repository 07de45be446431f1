package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.lattice.it.cluster.Await;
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
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A node that runs as `etcd` writes etcd's log form, and the lines that scripts wait for.
@Tag("faults")
class EtcdLogTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String READY = "ready to serve client requests";
    private static final String CONNECTED = "established TCP streaming connection with remote peer";

    private final List<String> clients = urls();
    private final List<String> peers = urls();
    private final List<ServerProcess> started = new ArrayList<>();

    private static List<String> urls() {
        return IntStream.range(0, 3).mapToObj(_ -> "http://127.0.0.1:" + Ports.free()).toList();
    }

    @AfterEach
    void stop() {
        started.forEach(ServerProcess::close);
    }

    private static Path directory(String name) throws IOException {
        Path directory = ServerFolder.of(name);
        TestCluster.deleteTree(directory);
        return Files.createDirectories(directory);
    }

    private ServerProcess start(Path directory, int member, int members, String format) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "etcd",
                        "--name=n" + member,
                        "--log-format=" + format,
                        "--data-dir=" + directory.resolve("n" + member),
                        "--listen-client-urls=" + clients.get(member),
                        "--advertise-client-urls=" + clients.get(member),
                        "--listen-peer-urls=" + peers.get(member),
                        "--initial-advertise-peer-urls=" + peers.get(member),
                        "--initial-cluster="
                                + IntStream.range(0, members)
                                        .mapToObj(i -> "n" + i + "=" + peers.get(i))
                                        .collect(Collectors.joining(","))));
        started.add(
                ServerProcess.start(
                        "n" + member,
                        command,
                        Map.of(),
                        directory.resolve(started.size() + ".log")));
        return started.getLast();
    }

    private static void awaitLog(ServerProcess member, String text) {
        Await.until(
                "the log says: " + text,
                LIMIT,
                () -> member.logText().contains(text),
                () -> member.logTail(25));
    }

    @Test
    void theJsonLogHasEtcdsFieldsAndLines() throws IOException {
        ServerProcess member = start(directory("etcd-log-json"), 0, 1, "json");

        awaitLog(member, "serving client traffic insecurely; this is strongly discouraged!");
        awaitLog(member, "published local member to cluster through raft");
        assertThat(member.terminate(LIMIT)).isZero();

        assertThat(member.logText())
                .containsOnlyOnce("\"msg\":\"" + READY)
                .contains(
                        "\"msg\":\"" + READY + "\"",
                        "\"status\":\"SERVING\"",
                        " became leader at term ")
                .doesNotContain(CONNECTED);
        assertThat(member.logText().lines().filter(line -> line.startsWith("{")))
                .allSatisfy(text -> {
                    JsonObject line = JsonParser.parseString(text).getAsJsonObject();
                    assertThat(text)
                            .matches(
                                    "\\{\"level\":\"(info|warn|error)\",\"ts\":\"[-0-9]{10}T[:0-9]{8}\\.\\d{6}(Z|[-+]\\d{4})\",\"msg\":.*");
                    assertThat(line.get("msg")).isEqualTo(line.get("message"));
                    assertThat(line.keySet()).contains("@timestamp", "logger_name", "level_value");
                });
    }

    @Test
    void theConsoleLogHasEtcdsColumns() throws IOException {
        ServerProcess member = start(directory("etcd-log-console"), 0, 1, "console");

        awaitLog(
                member,
                "\tgrpc service status changed\t{\"service\": \"\", \"status\": \"SERVING\"}");

        assertThat(member.logText()).containsPattern("(?m)^\\S+\tinfo\t\\S+\t" + READY + "$");
    }

    @Test
    void theLogTellsAMemberFromARemovedOne() throws IOException {
        Path directory = directory("etcd-log-members");
        ServerProcess first = start(directory, 0, 3, "json");
        ServerProcess second = start(directory, 1, 3, "json");
        ServerProcess third = start(directory, 2, 3, "json");
        List.of(first, second, third).forEach(member -> awaitLog(member, READY));
        awaitLog(third, CONNECTED);
        String header =
                new Etcdctl(clients.get(2), null)
                        .run("get", "k", "--consistency=s", "-w", "json")
                        .out();
        String id =
                JsonParser.parseString(header)
                        .getAsJsonObject()
                        .getAsJsonObject("header")
                        .get("member_id")
                        .getAsBigInteger()
                        .toString(16);
        awaitLog(first, "\"remote-peer-id\":\"" + id + "\"");

        third.kill();
        awaitLog(first, "lost TCP streaming connection with remote peer");
        Etcdctl etcdctl = new Etcdctl(clients.get(0), null);
        Await.until(
                "the member is removed",
                LIMIT,
                () -> {
                    var result = etcdctl.run("member", "remove", id);
                    return result.exit() == 0 || result.toString().contains("member not found");
                });
        ServerProcess removed = start(directory, 2, 3, "json");

        assertThat(removed.awaitExit(LIMIT)).as(removed.logTail(25)).isZero();
        assertThat(removed.logText())
                .contains("\"error\":\"the member has been permanently removed from the cluster\"")
                .doesNotContain(CONNECTED, READY);
    }
}
