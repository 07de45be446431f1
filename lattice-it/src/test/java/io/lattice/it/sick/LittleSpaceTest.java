package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A real node whose data disk has room for writes, but not for a second copy of its store.
@Tag("faults")
@OwnProcesses(nodes = 0)
class LittleSpaceTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int SMALL = 0;
    private static final int MEGABYTES = 8;
    private static final long FREE_BYTES = 12 << 20;

    private TestCluster cluster;

    @Test
    void aDefragmentationAndARepairWaitForRoomAndLoseNothing() throws IOException {
        Path directory = CLUSTERS.directory("little");
        Path data = Files.createDirectories(directory.resolve("n1/data"));
        run("mount", "-t", "tmpfs", "-o", "size=200m", "none", data.toString());
        try {
            cluster =
                    CLUSTERS.start(
                            TestCluster.Plan.plain(
                                    new LatticeKind(SickNodeTest.PATIENT), 3, directory));
            int leader = cluster.makeLeader(1);
            fill();
            defragment();
            Path ballast = data.resolve("ballast");
            run(
                    "fallocate",
                    "-l",
                    Long.toString(data.toFile().getUsableSpace() - FREE_BYTES),
                    ballast.toString());

            assertThatThrownBy(this::defragment)
                    .hasMessageContaining(
                            "RESOURCE_EXHAUSTED", "the defragmentation needs", "Free some space");
            put(SMALL, "after the refusal", ByteString.EMPTY);

            Path group = StoreFile.groupOf(cluster.node(SMALL));
            Path table = StoreFile.EVENTS.flipIn(group.resolve("db"));
            Await.until(
                    "the status says what the repair lacks",
                    LIMIT,
                    () ->
                            status().contains(
                                            "Its repair has failed, and will be tried again: the new store needs"),
                    this::status);
            assertThat(table).exists();
            long revision = put(leader, "while it waits", ByteString.EMPTY);

            Files.delete(ballast);
            Await.until(
                    "the member is repaired",
                    LIMIT,
                    () -> status().contains("repaired its damaged store"),
                    this::status);
            cluster.awaitReady(SMALL);
            Await.until(
                    "it has all writes",
                    LIMIT,
                    () ->
                            cluster.client(SMALL).hashKv(revision).getHash()
                                    == cluster.client(leader).hashKv(revision).getHash());
        } finally {
            run("umount", "-l", data.toString());
        }
    }

    private void fill() {
        Random random = new Random(1);
        byte[] value = new byte[1_000_000];
        for (int i = 0; i < MEGABYTES; i++) {
            random.nextBytes(value);
            put(SMALL, "key" + i, ByteString.copyFrom(value));
        }
    }

    private long put(int node, String key, ByteString value) {
        return cluster.client(node)
                .kv(30)
                .put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(value).build())
                .getHeader()
                .getRevision();
    }

    private void defragment() {
        var _ =
                cluster.client(SMALL)
                        .maintenance(30)
                        .defragment(DefragmentRequest.getDefaultInstance());
    }

    private String status() {
        return Command.lattice(LIMIT, List.of("status", "--endpoints=" + cluster.endpoints()))
                .out()
                .replaceAll("\\s+", " ");
    }

    private static void run(String... command) {
        Command.run(LIMIT, List.of(command)).orThrow();
    }
}
