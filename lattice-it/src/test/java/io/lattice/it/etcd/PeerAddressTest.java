package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.IntroduceRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The peer port compares a caller's address with the names in its certificate. All addresses are on loopback.
@Tag(Needs.CURL)
@Tag(Needs.GO)
@Tag("faults")
class PeerAddressTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String HERE = "127.0.0.1";
    private static final String ELSEWHERE = "127.0.0.7";
    private static final List<String> ETCD = List.of(Tools.pinned("etcd").toString());
    private static final List<String> LATTICE =
            Stream.concat(Tools.lattice().stream(), Stream.of("etcd")).toList();

    @TempDir Path folder;

    private TestCertificates tls;
    private int port;

    @Test
    void binEtcdAdmitsTheSameCallersAsEtcd() {
        issue(TestCertificates.create(folder.resolve("tls"), List.of()));
        List<Boolean> expected;
        try (ServerProcess _ = start(ETCD, "etcd")) {
            expected = admissions();
        }

        try (ServerProcess member = start(LATTICE, "lattice")) {
            assertThat(admissions()).isEqualTo(expected).contains(true, false);
            assertThatThrownBy(() -> callOverGrpc("named")).hasMessageContaining("cluster.name");
            assertThatThrownBy(() -> callOverGrpc("other"))
                    .hasMessageContaining("is not valid for the address 127.0.0.1");
            Await.until(
                    "the refusal is logged",
                    LIMIT,
                    () -> member.logText().contains("rejected connection on peer endpoint"));
        }
    }

    @Test
    void etcdsOptionSkipsTheCheck() {
        issue(TestCertificates.create(folder.resolve("tls"), List.of()));

        try (ServerProcess _ = start(LATTICE, "lattice", "--peer-skip-client-san-verification")) {
            assertThat(admissions()).containsOnly(true);
        }
    }

    /// The deployment guide gives all nodes one certificate, which names none of their addresses.
    @Test
    void latticeStartAlsoAdmitsANodesCertificateFromAnyAddress() {
        TestCluster cluster = clusters.secure("open", new LatticeKind(), 1);
        issue(Objects.requireNonNull(cluster.tls()));
        port = cluster.node(0).raftPort();

        assertThat(admits("server", ELSEWHERE)).isTrue();
        assertThat(admits("named", HERE)).isTrue();
        assertThat(admits("other", ELSEWHERE)).isTrue();
        assertThat(admits("other", HERE)).isFalse();
        assertThat(admits("placeless", HERE)).isFalse();
    }

    private void issue(TestCertificates authority) {
        tls = authority;
        tls.issueClient("node", "IP:" + HERE);
        tls.issueClient("other", "IP:" + ELSEWHERE);
        tls.issueClient("named", "DNS:localhost");
        tls.issueClient("placeless", "email:anna@lattice.test");
    }

    private ServerProcess start(List<String> program, String name, String... more) {
        port = Ports.free();
        String peers = "https://%s:%d".formatted(HERE, port);
        String clients = "http://%s:%d".formatted(HERE, Ports.free());
        List<String> command = new ArrayList<>(program);
        command.addAll(
                List.of(
                        "--data-dir=" + folder.resolve(name),
                        "--listen-client-urls=" + clients,
                        "--advertise-client-urls=" + clients,
                        "--listen-peer-urls=" + peers,
                        "--initial-advertise-peer-urls=" + peers,
                        "--initial-cluster=default=" + peers,
                        "--peer-client-cert-auth",
                        "--peer-trusted-ca-file=" + tls.ca(),
                        "--peer-cert-file=" + tls.folder().resolve("node.crt"),
                        "--peer-key-file=" + tls.folder().resolve("node.key")));
        command.addAll(List.of(more));
        return ServerProcess.start(name, command, Map.of(), folder.resolve(name + ".log"));
    }

    private List<Boolean> admissions() {
        Await.until("the member serves its peer port", LIMIT, () -> admits("node", HERE));
        return List.of(
                admits("node", ELSEWHERE),
                admits("other", HERE),
                admits("other", ELSEWHERE),
                admits("named", HERE),
                admits("placeless", ELSEWHERE));
    }

    private boolean admits(String certificate, String from) {
        String files = tls.folder().resolve(certificate).toString();
        List<String> curl =
                List.of(
                        "curl",
                        "-fsS",
                        "--http1.1",
                        "--noproxy",
                        "*",
                        "--interface",
                        from,
                        "--cacert",
                        tls.ca().toString(),
                        "--cert",
                        files + ".crt",
                        "--key",
                        files + ".key",
                        "https://%s:%d/members".formatted(HERE, port));
        return Command.run(LIMIT, curl).exit() == 0;
    }

    /// Makes a call that names no cluster. The member notices that only if it has admitted the caller.
    private void callOverGrpc(String certificate) {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(HERE, port)
                        .sslContext(tls.clientContext(certificate))
                        .build();
        try {
            var _ =
                    GroupsGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS)
                            .introduce(IntroduceRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }
}
