package io.lattice.it.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.GivenHeap;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Requests far above the default limit are replicated, replayed and migrated.
@Tag("faults")
class LargeRequestsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int MIB = 1 << 20;
    private static final long SECONDS = 60;

    /// The room that a put with a short key needs beside its value.
    private static final int ENVELOPE_BYTES = 40;

    @Test
    @OwnProcesses
    void largeValuesWaitForAllMembersAndSurviveAKillAndALowerLimit() throws IOException {
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(allowing(20 * MIB), 3, CLUSTERS.directory("three")));
        ByteString value = random(18 * MIB);
        for (int node = 0; node < 2; node++) {
            Path file = cluster.node(node).config();
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replace("[cluster]", "[cluster]\ninitial_state = \"majority\""));
            cluster.startNode(node);
        }
        cluster.awaitReady(0);
        cluster.awaitReady(1);
        // The version of a member that has never started is unknown.
        assertThatThrownBy(() -> put(cluster.client(0), "a", value))
                .hasMessageContaining("the limit is 7340032 until every member");

        cluster.startNode(2);
        cluster.awaitReady();
        int leader = cluster.awaitLeader();
        int lagging = (leader + 1) % 3;
        NodeClient follower = cluster.client((leader + 2) % 3);
        Await.until(
                "all members are known",
                Duration.ofSeconds(SECONDS),
                () -> cluster.process(0).logText().contains("is upgraded"));
        cluster.kill(lagging);
        put(follower, "a", value);
        long revision =
                follower.kv(SECONDS)
                        .put(PutRequest.newBuilder().setKey(key("a")).setIgnoreValue(true).build())
                        .getHeader()
                        .getRevision();

        cluster.kill(leader);
        cluster.kill((leader + 2) % 3);
        for (int i = 0; i < 3; i++) {
            Path file = cluster.node(i).config();
            Files.writeString(file, Files.readString(file).replace("request_bytes", "# "));
            cluster.startNode(i);
        }
        cluster.awaitReady();

        for (int i = 0; i < 3; i++) {
            assertHolds(cluster.client(i), "a", value);
            assertThat(cluster.client(i).hashKv(revision).getHash())
                    .isEqualTo(cluster.client(0).hashKv(revision).getHash());
        }
        assertThatThrownBy(() -> put(follower, "b", random(2 * MIB - 1000)))
                .hasMessageContaining("request is too large");
    }

    @Test
    void migrateCopiesWhatTheTargetAllowsAndNamesWhatItDoesNot() {
        // The highest limit needs this heap.
        TestCluster old = CLUSTERS.plain("old", new GivenHeap(1024, allowing(32 * MIB)), 1);
        TestCluster fresh = CLUSTERS.plain("fresh", allowing(MIB / 2), 1);
        ByteString fitting = random(MIB / 2 - ENVELOPE_BYTES);
        ByteString largest = random(32 * MIB - ENVELOPE_BYTES);
        put(old.client(0), "a", fitting);
        put(old.client(0), "b", fitting);
        put(old.client(0), "c", largest);

        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "migrate",
                        "--once",
                        "--from=" + old.clientUrl(0),
                        "--to=" + fresh.clientUrl(0)));
        Command.Result result = Command.run(Duration.ofSeconds(SECONDS), command);

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err())
                .contains("the key \"c\"", (largest.size() + 1) + " bytes", "limits.request_bytes");
        assertHolds(fresh.client(0), "a", fitting);
        assertHolds(fresh.client(0), "b", fitting);
    }

    private static LatticeKind allowing(int bytes) {
        // The timeouts are long because copying such values can stall a busy machine.
        return new LatticeKind(
                """
                [limits]
                request_bytes = %d
                request_timeout_ms = 30000
                [raft]
                election_timeout_min_ms = 1500
                election_timeout_max_ms = 3000
                """
                        .formatted(bytes));
    }

    private static void put(NodeClient client, String key, ByteString value) {
        var _ =
                client.kv(SECONDS)
                        .put(PutRequest.newBuilder().setKey(key(key)).setValue(value).build());
    }

    private static void assertHolds(NodeClient client, String key, ByteString value) {
        RangeRequest request = RangeRequest.newBuilder().setKey(key(key)).build();
        assertThat(client.kv(SECONDS).range(request).getKvs(0).getValue().equals(value))
                .as("the value of %s", key)
                .isTrue();
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static ByteString random(int bytes) {
        byte[] value = new byte[bytes];
        new Random(bytes).nextBytes(value);
        return ByteString.copyFrom(value);
    }
}
