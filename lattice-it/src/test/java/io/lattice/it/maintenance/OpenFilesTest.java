package io.lattice.it.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.FewFiles;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A node that may have few files open, and clients that leave connections open.
@Tag(Needs.UTIL_LINUX)
@Tag("faults")
class OpenFilesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int FILES = 1_024;
    private static final byte[] HTTP2 =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
                    .getBytes(StandardCharsets.ISO_8859_1);

    @Test
    void connectionsAreRefusedWhileFilesAreLeftForLogAndStore() throws IOException {
        TestCluster lattice = CLUSTERS.plain("lattice", new FewFiles(new LatticeKind(), FILES), 1);
        NodeClient client = lattice.client(0);
        put(client);
        List<Socket> idle = new ArrayList<>();
        try {
            for (int port : List.of(lattice.node(0).clientPort(), lattice.node(0).raftPort())) {
                for (int i = 0; i < FILES; i++) {
                    Socket socket = new Socket(lattice.node(0).host(), port);
                    idle.add(socket);
                    write(socket);
                }
            }

            Await.until(
                    "both ports have refused connections",
                    Duration.ofSeconds(60),
                    () ->
                            lattice.logTails().contains("client port: ")
                                    && lattice.logTails().contains("Raft port: "),
                    lattice::logTails);
            for (int i = 0; i < 100; i++) {
                put(client);
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }

        assertThat(lattice.logTails())
                .contains(
                        "client port: ",
                        "Raft port: ",
                        "which is the most that the limit of open files allows")
                .doesNotContain("Too many open files");
    }

    /// The node may have closed it already.
    private static void write(Socket socket) {
        try {
            socket.getOutputStream().write(HTTP2);
        } catch (IOException refused) {
            assertThat(refused).hasMessageMatching("(?i).*(reset|broken pipe|closed).*");
        }
    }

    private static void put(NodeClient client) {
        ByteString key = ByteString.copyFromUtf8("k");
        client.kv(20)
                .put(
                        PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(ByteString.copyFrom(new byte[20_000]))
                                .build());
    }
}
