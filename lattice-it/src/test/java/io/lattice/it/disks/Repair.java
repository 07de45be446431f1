package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.sick.StoreFile;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import java.io.IOException;
import java.nio.file.Path;

/// A bit flips in a follower's history. The follower finds it, and replaces its store by the
/// leader's checkpoint.
final class Repair extends GroupScenario {
    private static final String REPAIRED = "has repaired its store";

    Repair(Site site) {
        super(site, "", false);
    }

    @Override
    void prepare() throws IOException {
        makeLeader(PEER);
        // A member repairs itself only once a day, unless it forgets the last time.
        victim.kill();
        TestCluster.deleteTree(group().resolve("repaired"));
        victim.startAndAwait();
        makeLeader(PEER);
        victim.await("it has a history", () -> writes.put(victim.client(), 5));
        victim.rewriteTables();
    }

    private Path group() throws IOException {
        return StoreFile.groupOf(victim.node());
    }

    @Override
    void begin() throws IOException {
        var _ = StoreFile.EVENTS.flipIn(group().resolve("db"));
    }

    @Override
    boolean advance() {
        return writes.put(cluster.client(PEER))
                && hasLeadersHistory()
                && victim.countInLog(REPAIRED) > 0;
    }

    /// Reads the victim's whole history, which also makes it find the damage.
    private boolean hasLeadersHistory() {
        try {
            HashKVResponse own = hash(VICTIM, 0);
            HashKVResponse leaders = hash(PEER, own.getHashRevision());
            assertThat(own.getHash()).as("the hash of the history").isEqualTo(leaders.getHash());
            return victim.serves();
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    private HashKVResponse hash(int node, long revision) {
        return cluster.client(node)
                .maintenance(Writes.TIMEOUT_SECONDS)
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    @Override
    boolean damagesAFile() {
        return true;
    }

    /// The victim may have ended before its repair, or before it has found the damage.
    @Override
    void restart() throws IOException {
        super.restart();
        victim.await("its store is intact", this::hasLeadersHistory);
    }
}
