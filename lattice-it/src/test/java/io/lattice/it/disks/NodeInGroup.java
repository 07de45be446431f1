package io.lattice.it.disks;

import com.google.protobuf.ByteString;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// The scenarios that need other nodes.
final class NodeInGroup {
    private NodeInGroup() {}

    /// The victim votes for another node, or is elected itself.
    static final class Election extends GroupScenario {
        private final int successor;

        Election(Site site, int successor) {
            super(site, "", true);
            this.successor = successor;
        }

        @Override
        void prepare() {
            makeLeader(PEER);
            victim.await("it has the term's first entry", () -> writes.put(victim.client()));
        }

        @Override
        boolean advance() {
            return leads(successor);
        }
    }

    /// The victim has led, and has entries that reached nobody. A new leader replaces them.
    static final class Conflict extends GroupScenario {
        /// A leader has several entries in flight only if its followers are this far away. Until it has
        /// measured that, an attempt to append them fails.
        private static final Duration DISTANCE = Duration.ofMillis(3);

        /// The new leader's first entry and the following writes take the places of these entries.
        private static final int STRAY_ENTRIES = 5;

        /// More than three ballast entries leave in a segment, but few enough to overlap.
        private static final int SEGMENT_OPENER_BYTES = 100_000;

        private final LogFiles segments = new LogFiles(victim.node());
        private final boolean ownSegment;
        private int strays;

        /// @param ownSegment whether the entries begin a segment, which is then deleted instead of cut
        Conflict(Site site, boolean ownSegment) {
            super(site, "", true);
            this.ownSegment = ownSegment;
        }

        @Override
        void setUp() throws IOException {
            super.setUp();
            doors.forEach(door -> door.delay(DISTANCE));
        }

        @Override
        void prepare() throws IOException {
            victim.await("it has entries that reached nobody", this::appendsAlone);
            victim.process().signal("STOP");
            openDoors();
            Await.until(
                    "another node has committed its term",
                    Victim.LIMIT,
                    () -> writer().linearizableProbe().hasHeader());
        }

        private boolean appendsAlone() throws IOException {
            openDoors();
            // Each term begins with an empty segment.
            makeLeader(PEER);
            makeLeader(VICTIM);
            if ((ownSegment && !Writes.ballast(victim.client(), 3))
                    || !writes.put(victim.client(), 10)) {
                return false;
            }
            long newest = segments.starts().getLast();
            doors.get(PEER).shut();
            doors.get(OTHER_PEER).shut();
            for (int i = 0; i < STRAY_ENTRIES; i++) {
                appendStray(ownSegment && i == 0 ? SEGMENT_OPENER_BYTES : 0);
            }
            return ownSegment == segments.starts().getLast() > newest;
        }

        private void appendStray(int bytes) {
            String key = "stray/%07d".formatted(strays++);
            var _ =
                    KVGrpc.newFutureStub(victim.client().channel())
                            .withDeadlineAfter(5, TimeUnit.SECONDS)
                            .put(Writes.request(key, ByteString.copyFrom(new byte[bytes])));
            Await.until(
                    key + " is in the log", Duration.ofSeconds(2), () -> segments.newestHas(key));
        }

        @Override
        void begin() {
            victim.process().signal("CONT");
        }

        @Override
        boolean advance() throws IOException {
            return writes.put(writer()) && victim.serves();
        }

        @Override
        NodeClient writer() {
            return cluster.client(PEER);
        }
    }

    /// The victim has missed entries that the leader has purged, and gets a snapshot.
    static final class Installation extends GroupScenario {
        private static final String INSTALLED = "installed the snapshot";

        private long before;

        Installation(Site site) {
            super(site, CHECKPOINTS + PURGES, false);
        }

        @Override
        void prepare() {
            makeLeader(PEER);
            victim.await("it follows", () -> writes.put(victim.client()));
            before = victim.countInLog(INSTALLED);
            doors.get(VICTIM).shut();
            // A change of the term closes the segment.
            victim.await("it is out of date", () -> writes.put(cluster.client(PEER), 3));
            long missed = cluster.client(PEER).status().getRaftIndex();
            makeLeader(OTHER_PEER);
            victim.await(
                    "the others have purged their logs",
                    () ->
                            writes.put(cluster.client(OTHER_PEER), 20)
                                    && firstEntry(PEER) > missed
                                    && firstEntry(OTHER_PEER) > missed);
        }

        private long firstEntry(int node) throws IOException {
            return new LogFiles(cluster.node(node)).starts().getFirst();
        }

        @Override
        void begin() throws IOException {
            openDoors();
        }

        @Override
        boolean advance() {
            return victim.countInLog(INSTALLED) > before && victim.serves();
        }
    }

    /// The victim leads while a node with an empty disk replaces its former self. The victim stores
    /// each configuration, and sends a snapshot.
    static final class MemberChange extends GroupScenario {
        MemberChange(Site site) {
            super(site, CHECKPOINTS + PURGES, false);
        }

        @Override
        void prepare() {
            makeLeader(VICTIM);
            cluster.takeDown(OTHER_PEER);
            cluster.node(OTHER_PEER).stores().forEach(TestCluster::deleteTree);
        }

        @Override
        void begin() {
            cluster.startNode(OTHER_PEER);
        }

        @Override
        boolean advance() {
            NodeClient newcomer = cluster.client(OTHER_PEER);
            StatusResponse status = newcomer.statusProbe();
            return !status.getIsLearner() && newcomer.linearizableProbe().hasHeader();
        }

        @Override
        void afterRestart() {
            victim.await("the new member votes", this::advance);
            writes.assertAllAreIn(cluster.client(OTHER_PEER));
        }
    }
}
