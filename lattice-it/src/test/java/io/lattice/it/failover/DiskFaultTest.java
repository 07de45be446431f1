package io.lattice.it.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Disks that refuse to sync or don't come back from it, under real nodes. What happens under load, and to whom it is
/// told, is in [FailoverTest].
@Tag("faults")
class DiskFaultTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int LOST_DISK_STATUS = 70;
    private static final Duration LIMIT = Duration.ofSeconds(40);

    /// A log that isn't synced for so long ends the process. It is longer than a leader waits until it hands over.
    private static final Duration HUNG = Duration.ofSeconds(12);

    private static final int KEYS = 20;

    private static DiskFaults faults;

    @BeforeAll
    static void compile() {
        faults = DiskFaults.create(CLUSTERS.directory("disk-faults")).hungAfter(HUNG);
    }

    private static TestCluster start(String name, int nodes, String configuration) {
        return CLUSTERS.plain(name, new LatticeKind(configuration, faults), nodes);
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("key-%06d".formatted(number));
    }

    private static void put(TestCluster cluster, int node, int number) {
        var _ =
                cluster.client(node)
                        .kv(10)
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(key(number))
                                        .setValue(ByteString.copyFromUtf8("value"))
                                        .build());
    }

    /// Puts new keys until one isn't acknowledged or the process has ended, or should have.
    ///
    /// @return the numbers that were acknowledged
    private static List<Integer> putUntilItEnds(TestCluster cluster, int node) {
        List<Integer> acknowledged = new ArrayList<>();
        long deadline = System.nanoTime() + LIMIT.toNanos();
        for (int i = 0; cluster.process(node).isAlive() && System.nanoTime() - deadline < 0; i++) {
            try {
                put(cluster, node, KEYS + i);
            } catch (StatusRuntimeException e) {
                return acknowledged;
            }
            acknowledged.add(KEYS + i);
        }
        return acknowledged;
    }

    private static void assertHas(TestCluster cluster, int node, int number) {
        assertThat(
                        cluster.client(node)
                                .kv(10)
                                .range(RangeRequest.newBuilder().setKey(key(number)).build())
                                .getKvsCount())
                .as("key %d on node %d", number, node)
                .isEqualTo(1);
    }

    private static void assertEndedForItsDisk(TestCluster cluster, int node, Duration limit) {
        assertThat(cluster.process(node).awaitExit(limit))
                .as(cluster.process(node).logTail(20))
                .isEqualTo(LOST_DISK_STATUS);
    }

    @Test
    void oneFailedSyncOfTheLogEndsALoneNodeAndNothingAcknowledgedIsLost() {
        TestCluster cluster = start("log-fails", 1, "");
        for (int i = 0; i < KEYS; i++) {
            put(cluster, 0, i);
        }

        cluster.breakLogDisk(0, DiskFaults.Mode.FAIL_ONCE);
        List<Integer> acknowledged = putUntilItEnds(cluster, 0);

        assertEndedForItsDisk(cluster, 0, LIMIT);
        assertThat(cluster.process(0).logText()).contains("the Raft log can't be written");
        cluster.startNode(0);
        cluster.awaitReady(0);
        for (int i = 0; i < KEYS; i++) {
            assertHas(cluster, 0, i);
        }
        acknowledged.forEach(number -> assertHas(cluster, 0, number));
        put(cluster, 0, 0);
    }

    @Test
    void oneFailedSyncInTheBackgroundEndsTheNode() throws IOException {
        TestCluster cluster = start("async-fails", 1, "");
        cluster.terminate(0);
        Path config = cluster.node(0).config();
        Files.writeString(config, Files.readString(config).replace("\"quorum\"", "\"async\""));
        Clusters.restartEnded(cluster);
        for (int i = 0; i < KEYS; i++) {
            put(cluster, 0, i);
        }

        cluster.breakLogDisk(0, DiskFaults.Mode.FAIL_ONCE);
        var _ = putUntilItEnds(cluster, 0);

        assertEndedForItsDisk(cluster, 0, LIMIT);
    }

    @Test
    void aFailedSyncOfTheStateEndsTheNodeAndNothingAcknowledgedIsLost() {
        TestCluster cluster = start("state-fails", 1, "[raft]\nsnapshot_threshold_entries = 100\n");
        faults.inject(
                cluster.node(0),
                DiskFaults.Mode.FAIL,
                cluster.node(0).directory().resolve("data") + "/*");

        List<Integer> acknowledged = putUntilItEnds(cluster, 0);

        assertEndedForItsDisk(cluster, 0, LIMIT);
        cluster.healDisks(0);
        cluster.startNode(0);
        cluster.awaitReady(0);
        assertThat(acknowledged).isNotEmpty();
        acknowledged.forEach(number -> assertHas(cluster, 0, number));
    }

    @Test
    void aNodeWhoseDiskRefusesItsTermEndsInsteadOfWaitingForAnElection() {
        TestCluster cluster = start("term-fails", 1, "");
        put(cluster, 0, 0);
        cluster.terminate(0);
        faults.inject(cluster.node(0), DiskFaults.Mode.FAIL, "*/raft-meta.tmp");

        cluster.startNode(0);

        assertEndedForItsDisk(cluster, 0, LIMIT);
        assertThat(cluster.process(0).logText()).contains("disk refused a new term");
        cluster.healDisks(0);
        cluster.startNode(0);
        cluster.awaitReady(0);
        assertHas(cluster, 0, 0);
    }

    /// After a restart in its former term, the node would let a former leader replace the entries.
    @Test
    void aNodeAcknowledgesNothingInATermThatItsDiskHasRefused() {
        TestCluster cluster = start("term-forgotten", 3, "");
        int former = cluster.awaitLeader();
        int next = (former + 1) % 3;
        int victim = (former + 2) % 3;
        put(cluster, next, 0);
        long nextId = cluster.client(next).status().getHeader().getMemberId();
        faults.inject(cluster.node(victim), DiskFaults.Mode.FAIL, "*/raft-meta.tmp");

        var _ =
                MaintenanceGrpc.newBlockingStub(cluster.client(former).channel())
                        .withDeadlineAfter(LIMIT)
                        .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(nextId).build());
        cluster.kill(former);

        assertThatThrownBy(() -> put(cluster, next, 1)).isInstanceOf(StatusRuntimeException.class);
        assertEndedForItsDisk(cluster, victim, LIMIT);
    }

    /// The leader has announced the last put, and no follower can store it.
    @Test
    void readsGoOnWhileTheDisksOfBothFollowersHang() {
        TestCluster cluster = start("followers-hang", 3, "");
        int leader = cluster.awaitLeader();
        Await.until(
                "the leader may announce entries",
                LIMIT,
                () -> cluster.process(leader).logText().contains("all members have feature level"),
                cluster::logTails);
        put(cluster, leader, 0);
        List<Integer> followers = List.of((leader + 1) % 3, (leader + 2) % 3);
        followers.forEach(follower -> assertHas(cluster, follower, 0));

        followers.forEach(follower -> cluster.breakLogDisk(follower, DiskFaults.Mode.HANG));
        PutRequest last = PutRequest.newBuilder().setKey(key(1)).build();
        assertThatThrownBy(() -> cluster.client(leader).kv(1).put(last))
                .isInstanceOf(StatusRuntimeException.class);

        assertHas(cluster, leader, 0);
        followers.forEach(follower -> assertHas(cluster, follower, 0));
    }

    @Test
    void aLeaderWhoseDiskStaysHungHandsOverAndThenEnds() {
        TestCluster cluster = start("stays-hung", 3, "");
        int victim = cluster.awaitLeader();
        int other = (victim + 1) % cluster.size();
        List<Integer> acknowledged = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            put(cluster, victim, i);
            acknowledged.add(i);
        }

        cluster.breakLogDisk(victim, DiskFaults.Mode.HANG);
        Await.until(
                "a write goes through another node",
                LIMIT,
                () -> {
                    put(cluster, other, KEYS);
                    return true;
                },
                cluster::logTails);
        acknowledged.add(KEYS);
        assertThat(cluster.awaitLeader()).isNotEqualTo(victim);
        assertThat(cluster.process(victim).logText()).contains("giving up leadership");
        assertEndedForItsDisk(cluster, victim, HUNG.plus(LIMIT));
        put(cluster, other, KEYS + 1);
        acknowledged.add(KEYS + 1);

        cluster.healDisks(victim);
        cluster.startNode(victim);
        cluster.awaitReady(victim);
        acknowledged.forEach(number -> assertHas(cluster, victim, number));
    }
}
