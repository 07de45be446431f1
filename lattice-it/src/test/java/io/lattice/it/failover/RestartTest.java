package io.lattice.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What a node that was killed shows while it starts. Two nodes, so that one alone has no leader.
@Tag("faults")
@OwnProcesses
class RestartTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final TestCluster cluster = CLUSTERS.plain("lattice", new LatticeKind(), 2);
    private final HttpClient http = HttpClient.newHttpClient();

    private int status(int port, String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://%s:%d%s".formatted(cluster.node(0).host(), port, path));
        return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.discarding())
                .statusCode();
    }

    private RangeResponse serializableRead() {
        return cluster.client(0)
                .kv(20)
                .range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build());
    }

    private static boolean isOpen(NodeSpec node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.clientPort()), 1_000);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    @Test
    void itsClientPortOpensWhenNothingIsMissingThatItHadShown() throws Exception {
        NodeSpec node = cluster.node(0);
        for (int i = 0; i < 50; i++) {
            cluster.client(0).kv(10).put(PutRequest.newBuilder().setKey(KEY).build());
        }
        long shown = serializableRead().getHeader().getRevision();
        cluster.killAll();

        cluster.startNode(0);
        Await.until("it lives", LIMIT, () -> status(node.metricsPort(), "/livez") == 200);
        assertThat(isOpen(node)).as("before it knows whether there is a leader").isFalse();
        assertThat(status(node.metricsPort(), "/readyz")).isEqualTo(503);

        Await.until("it serves without a leader", LIMIT, () -> isOpen(node));
        assertThat(serializableRead().getHeader().getRevision()).isEqualTo(shown);
        assertThat(status(node.clientPort(), "/readyz")).isEqualTo(503);
        assertThat(
                        cluster.client(0)
                                .maintenance(30)
                                .defragment(DefragmentRequest.getDefaultInstance())
                                .hasHeader())
                .as("needs no majority, as in etcd")
                .isFalse();

        cluster.startNode(1);
        Await.until("it is ready", LIMIT, () -> status(node.clientPort(), "/readyz") == 200);
    }
}
