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
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A cluster that is lost is made anew of a snapshot, by the commands of etcd's instructions.
@Tag("faults")
class RecoveryTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final List<Integer> CLIENTS = List.of(Ports.free(), Ports.free());
    private static final List<Integer> PEERS = List.of(Ports.free(), Ports.free());

    private final Path directory = ServerFolder.of(RecoveryTest.class.getSimpleName());

    /// Only `restore` is told who the members are.
    @Test
    void membersFindEachOtherByWhatTheirDataWereRestoredFor() throws IOException {
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);
        Path snapshot = directory.resolve("snapshot.db");
        try (ServerProcess lost =
                start(
                        "lost",
                        List.of(Tools.pinned("etcd").toString()),
                        "--data-dir=" + directory.resolve("lost"),
                        "--listen-client-urls=" + client(0),
                        "--advertise-client-urls=" + client(0),
                        "--listen-peer-urls=" + peer(0))) {
            assertThat(answers(lost, 0).run("put", "kept", "value").exit()).isZero();
            assertThat(answers(lost, 0).run("snapshot", "save", snapshot.toString()).exit())
                    .isZero();
        }

        List<String> expected =
                recovered(
                        "etcd",
                        snapshot,
                        List.of(Tools.pinned("etcdutl").toString()),
                        List.of(Tools.pinned("etcd").toString()));
        List<String> found =
                recovered("lattice", snapshot, Tools.lattice(), with(Tools.lattice(), "etcd"));

        assertThat(found).isEqualTo(expected).contains("kept\nvalue\n");
    }

    private List<String> recovered(
            String kind, Path snapshot, List<String> restore, List<String> program) {
        List<ServerProcess> members = new ArrayList<>();
        try {
            for (int i = 0; i < 2; i++) {
                String name = "--name=m" + i;
                String data = "--data-dir=" + directory.resolve(kind + i);
                var _ =
                        Command.run(
                                        LIMIT,
                                        with(
                                                restore,
                                                "snapshot",
                                                "restore",
                                                snapshot.toString(),
                                                name,
                                                data,
                                                "--initial-cluster=m0=%s,m1=%s"
                                                        .formatted(peer(0), peer(1)),
                                                "--initial-cluster-token=again",
                                                "--initial-advertise-peer-urls=" + peer(i)))
                                .orThrow();
                members.add(
                        start(
                                kind + i,
                                program,
                                name,
                                data,
                                "--listen-client-urls=" + client(i),
                                "--advertise-client-urls=" + client(i),
                                "--listen-peer-urls=" + peer(i)));
            }
            Etcdctl etcdctl = answers(members.getLast(), 1);
            return List.of(
                    etcdctl.run("get", "kept").orThrow().out(),
                    MemberList.complete(() -> etcdctl.run("member", "list")));
        } finally {
            members.forEach(ServerProcess::close);
        }
    }

    private ServerProcess start(String name, List<String> program, String... options) {
        return ServerProcess.start(
                name, with(program, options), Map.of(), directory.resolve(name + ".log"));
    }

    private static Etcdctl answers(ServerProcess member, int index) {
        Etcdctl etcdctl = new Etcdctl(client(index), null);
        Await.until(
                member.name() + " answers",
                LIMIT,
                () -> etcdctl.run("get", "any").exit() == 0,
                () -> member.logTail(30));
        return etcdctl;
    }

    private static String client(int index) {
        return "http://127.0.0.1:" + CLIENTS.get(index);
    }

    private static String peer(int index) {
        return "http://127.0.0.1:" + PEERS.get(index);
    }

    private static List<String> with(List<String> program, String... arguments) {
        return Stream.concat(program.stream(), Stream.of(arguments)).toList();
    }
}
