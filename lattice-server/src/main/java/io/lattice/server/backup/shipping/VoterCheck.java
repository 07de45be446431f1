package io.lattice.server.backup.shipping;

import io.lattice.proto.peer.BackupNode;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.time.Durations;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the backup with what the other voters have, because each of them may become the leader. They must find
/// this node's objects in their folders. Otherwise the backup may be on this node's own disk, and be lost with it. The
/// longest of their retentions is recorded.
///
/// A voter that does not respond is left out, because `lattice status` reports it. Thread-safe.
final class VoterCheck {

    private static final Logger LOG = LoggerFactory.getLogger(VoterCheck.class);

    private final Ownership ownership;
    private final BackupCluster cluster;
    private final NodeClock clock;

    /// A recent object of this node, or empty. Unlike the owner's note, it is not in a copy of the folder.
    private volatile String witness = "";

    /// Guards the following fields.
    private final ReentrantLock lock = new ReentrantLock();

    private volatile @Nullable String problem;
    private long checkedNanos;
    private boolean toldOfRetention;

    VoterCheck(Ownership ownership, BackupCluster cluster, NodeClock clock) {
        this.ownership = ownership;
        this.cluster = cluster;
        this.clock = clock;
    }

    /// Names an object that this node has just written.
    void noteWritten(String path) {
        witness = path;
    }

    /// Returns what the last check has found, which is empty if all is well, or null before the first check.
    @Nullable String problem() {
        return problem;
    }

    /// Asks the voters, unless a check has begun since a given time, or this cluster does not own the location.
    void runSince(long oldestNanos) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            Owners owners = ownership.owners();
            if ((problem != null && checkedNanos - oldestNanos > 0)
                    || owners.owner().isEmpty()
                    || ownership.isInDoubt()) {
                return;
            }
            checkedNanos = clock.nanoTime();
            BackupCluster.Voters voters =
                    cluster.askVoters(witness.isEmpty() ? owners.ownerNote() : witness);
            String found = describe(voters);
            if (!found.isEmpty() && !found.equals(problem)) {
                LOG.warn("the backup fails: {}", found);
            }
            problem = found;
            compareRetention(voters, owners.retention(Duration.ZERO));
        } finally {
            lock.unlock();
        }
    }

    private static String describe(BackupCluster.Voters voters) {
        BackupNode own = voters.byNode().get(voters.self());
        // If this node has lost the object too, the others are not at fault. Its next segment
        // reports the cause.
        if (own == null || !own.getProblem().isEmpty()) {
            return "";
        }
        String others =
                voters.byNode().entrySet().stream()
                        .filter(node -> !node.getValue().getProblem().isEmpty())
                        .map(node -> "node " + node.getKey() + " " + node.getValue().getProblem())
                        .collect(Collectors.joining("; "));
        return others.isEmpty()
                ? ""
                : "the backup's folder is not shared by all nodes, so the backup may be only on the disk of node %s: %s. Mount the same share at backup.to on every node, and make it writable for the user that runs the node."
                        .formatted(voters.self(), others);
    }

    private void compareRetention(BackupCluster.Voters voters, Duration recorded)
            throws InterruptedException {
        Duration configured = voters.longestRetention();
        if (voters.byNode().size() == voters.asked()
                && configured.compareTo(recorded) < 0
                && !toldOfRetention) {
            toldOfRetention = true;
            LOG.warn(
                    "the backup keeps its recorded retention of {}, although backup.retention is at most {} on all nodes. To shorten it, run `lattice backup prune --config FILE --retention {}`.",
                    Durations.format(recorded),
                    Durations.format(configured),
                    Durations.format(configured));
        }
        try {
            ownership.lengthenRetention(configured);
        } catch (IOException e) {
            LOG.debug("the retention is not recorded yet; nothing is pruned before it is", e);
        }
    }
}
