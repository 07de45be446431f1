package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.MemberList;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Members whose hosts are called as containers are, with an underscore, which is no name of a host for Java's URLs.
@Tag(Needs.GO)
@Tag("faults")
class HostNamesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final List<ServerProcess> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.forEach(ServerProcess::close);
    }

    @Test
    void membersFindEachOtherByNamesOfContainers() throws IOException {
        Path directory = CLUSTERS.directory("names");
        Path hosts =
                Files.writeString(
                        Files.createDirectories(directory).resolve("hosts"),
                        "127.0.0.1 localhost app_etcd_0 app_etcd_1\n");
        List<Integer> peers = List.of(Ports.free(), Ports.free());
        List<Integer> clients = List.of(Ports.free(), Ports.free());
        for (int i = 0; i < peers.size(); i++) {
            String client = "http://app_etcd_%d:%d".formatted(i, clients.get(i));
            String peer = "http://app_etcd_%d:%d".formatted(i, peers.get(i));
            members.add(
                    ServerProcess.start(
                            "app_etcd_" + i,
                            Stream.concat(
                                            Tools.lattice().stream(),
                                            Stream.of(
                                                    "etcd",
                                                    "--name=app_etcd_" + i,
                                                    "--data-dir="
                                                            + directory.resolve("member-" + i),
                                                    "--listen-client-urls=http://0.0.0.0:"
                                                            + clients.get(i),
                                                    "--advertise-client-urls=" + client,
                                                    "--listen-peer-urls=http://0.0.0.0:"
                                                            + peers.get(i),
                                                    "--initial-advertise-peer-urls=" + peer,
                                                    "--initial-cluster=app_etcd_0=http://app_etcd_0:%d,app_etcd_1=http://app_etcd_1:%d"
                                                            .formatted(peers.get(0), peers.get(1))))
                                    .toList(),
                            Map.of(
                                    "JAVA_TOOL_OPTIONS",
                                    "-Djdk.net.hosts.file=" + hosts,
                                    "LATTICE_JAVA_OPTS",
                                    "-Djdk.net.hosts.file=" + hosts),
                            directory.resolve("member-%d.log".formatted(i))));
        }

        Etcdctl etcdctl = new Etcdctl("http://127.0.0.1:" + clients.get(0), null);
        Await.until(
                "the cluster takes writes",
                LIMIT,
                () -> etcdctl.run("put", "key", "value").exit() == 0,
                () -> members.getFirst().logTail(30));

        assertThat(MemberList.complete(() -> etcdctl.run("member", "list")))
                .contains(
                        "http://app_etcd_0:" + clients.get(0), "http://app_etcd_1:" + peers.get(1));
    }
}
