package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.MemberList;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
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

/// Members that find each other by DNS SRV records, in a network that has a DNS server of its own: the programs ask only the system's.
@Tag(Needs.GO)
@Tag(Needs.ROOT)
@Tag("faults")
class DiscoveryTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final List<Integer> CLIENT_PORTS = List.of(2379, 3379);
    private static final List<Integer> PEER_PORTS = List.of(2380, 3380);

    private final Path directory = ServerFolder.of(DiscoveryTest.class.getSimpleName());

    /// Who the members are is asked once: they start again without DNS and without the options for it.
    @Test
    void membersThatDnsNamesFormACluster() throws IOException {
        TestCluster.deleteTree(directory);
        Files.createDirectories(directory);

        List<String> expected = seen("real", List.of(Tools.pinned("etcd").toString()));
        List<String> found =
                seen("ours", Stream.concat(Tools.lattice().stream(), Stream.of("etcd")).toList());

        assertThat(found).isEqualTo(expected).contains("round\nv0\n", "round\nv1\n");
    }

    private List<String> seen(String name, List<String> program) throws IOException {
        List<String> seen = new ArrayList<>();
        try (ServerProcess dns = dns(name)) {
            Await.until("the network is there", LIMIT, () -> isInPlace(dns), () -> dns.logTail(9));
            for (int round = 0; round < 2; round++) {
                List<ServerProcess> members = new ArrayList<>();
                try {
                    for (int i = 0; i < 2; i++) {
                        members.add(member(dns, program, name, i, round == 0));
                    }
                    seen.addAll(answers(dns, members, "v" + round));
                } finally {
                    members.forEach(ServerProcess::close);
                }
            }
        }
        return seen;
    }

    /// Its process is what the others share their network and their view of the files with.
    private ServerProcess dns(String name) throws IOException {
        Path system = directory.resolve("resolv.conf");
        Files.writeString(system, "nameserver 127.0.0.1\n");
        return ServerProcess.start(
                "dnsmasq",
                List.of(
                        "unshare",
                        "--map-root-user",
                        "--net",
                        "--mount",
                        "sh",
                        "-c",
                        """
                        ip link set lo up && mount --bind "$0" /etc/resolv.conf && exec dnsmasq --no-daemon --no-resolv --no-hosts \
                        --address=/lattice.test/127.0.0.1 \
                        --srv-host=_etcd-server-here._tcp.lattice.test,m0.lattice.test,2380 \
                        --srv-host=_etcd-server-here._tcp.lattice.test,m1.lattice.test,3380
                        """,
                        system.toString()),
                Map.of(),
                directory.resolve(name + "-dns.log"));
    }

    private static boolean isInPlace(ServerProcess dns) {
        return Command.run(LIMIT, inside(dns, List.of("getent", "hosts", "m1.lattice.test"))).exit()
                == 0;
    }

    private ServerProcess member(
            ServerProcess dns, List<String> program, String name, int index, boolean discovers) {
        List<String> command = new ArrayList<>(program);
        String client = "http://127.0.0.1:" + CLIENT_PORTS.get(index);
        command.addAll(
                List.of(
                        "--name=m" + index,
                        "--data-dir=" + directory.resolve(name + index),
                        "--listen-client-urls=" + client,
                        "--advertise-client-urls=" + client,
                        "--listen-peer-urls=http://0.0.0.0:" + PEER_PORTS.get(index),
                        "--initial-advertise-peer-urls=http://m%d.lattice.test:%d"
                                .formatted(index, PEER_PORTS.get(index))));
        if (discovers) {
            command.addAll(List.of("--discovery-srv=lattice.test", "--discovery-srv-name=here"));
        }
        return ServerProcess.start(
                name + index,
                inside(dns, command),
                Map.of(),
                directory.resolve(name + index + ".log"));
    }

    private static List<String> answers(
            ServerProcess dns, List<ServerProcess> members, String value) {
        Await.until(
                "the members take a write",
                LIMIT,
                () -> etcdctl(dns, 0, "put", "round", value).exit() == 0,
                () -> members.stream().map(it -> it.logTail(30)).toList().toString());
        return List.of(
                etcdctl(dns, 1, "get", "round").orThrow().out(),
                MemberList.complete(() -> etcdctl(dns, 1, "member", "list")));
    }

    private static Command.Result etcdctl(ServerProcess dns, int member, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Tools.pinned("etcdctl").toString());
        command.add("--endpoints=127.0.0.1:" + CLIENT_PORTS.get(member));
        command.addAll(List.of(arguments));
        return Command.run(LIMIT, inside(dns, command));
    }

    private static List<String> inside(ServerProcess dns, List<String> command) {
        return Stream.concat(
                        Stream.of(
                                "nsenter",
                                "--all",
                                "--preserve-credentials",
                                "--target",
                                Long.toString(dns.pid())),
                        command.stream())
                .toList();
    }
}
