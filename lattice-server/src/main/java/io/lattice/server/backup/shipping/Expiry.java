package io.lattice.server.backup.shipping;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Durations;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides what is old enough to be deleted. One node's setting or clock must not decide that. So the retention is the
/// longest of the recorded one and the voters' settings, and the time is the earliest on the clocks of the voters and
/// of the location. Thread-safe.
final class Expiry {

    private static final Logger LOG = LoggerFactory.getLogger(Expiry.class);

    private static final long NOTHING_EXPIRES = Long.MIN_VALUE;

    private final Schedule schedule;
    private final Ownership ownership;
    private final BackupCluster cluster;
    private final ObjectStore store;
    private final NodeClock clock;

    /// Guards the following fields, so that the tenants share one result.
    private final ReentrantLock lock = new ReentrantLock();

    private volatile long agreedSecond = NOTHING_EXPIRES;
    private long dueNanos;

    Expiry(
            Schedule schedule,
            Ownership ownership,
            BackupCluster cluster,
            ObjectStore store,
            NodeClock clock) {
        this.schedule = schedule;
        this.ownership = ownership;
        this.cluster = cluster;
        this.store = store;
        this.clock = clock;
        this.dueNanos = clock.nanoTime();
    }

    /// Returns what [#oldestSecond] is at most, without asking anybody.
    long estimate() {
        return clock.instant()
                .minus(ownership.owners().retention(schedule.retention()))
                .getEpochSecond();
    }

    /// Returns the last result of [#oldestSecond].
    long lastOldestSecond() {
        return agreedSecond;
    }

    /// Returns the earliest time that must stay restorable. Nothing expires unless most voters respond.
    long oldestSecond() throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            if (clock.nanoTime() - dueNanos >= 0) {
                agreedSecond = agree();
                dueNanos = clock.nanoTime() + schedule.pollPause().toNanos();
            }
            return agreedSecond;
        } finally {
            lock.unlock();
        }
    }

    private long agree() throws IOException, InterruptedException {
        long own = clock.epochSecond();
        BackupCluster.Voters voters = cluster.askVoters("");
        if (!voters.isMajority()) {
            LOG.info(
                    "the backup is not pruned for now, because only {} of {} voters have reported their clocks and their backup.retention",
                    voters.byNode().size(),
                    voters.asked());
            return NOTHING_EXPIRES;
        }
        ownership.lengthenRetention(voters.longestRetention());
        Duration retention =
                ownership.requireOwned(store, false).retention(voters.longestRetention());

        Map<String, Long> clocks = new HashMap<>(Map.of("this node", own));
        voters.byNode().forEach((id, node) -> clocks.put("node " + id, node.getSecond()));
        try {
            Instant stored = store.clock();
            if (stored != null) {
                clocks.put("the backup location", stored.getEpochSecond());
            }
        } catch (IOException e) {
            if (voters.byNode().size() < 2) {
                throw e;
            }
            LOG.debug("the location may be full, so only the voters' clocks are compared", e);
        }
        Map.Entry<String, Long> earliest =
                Collections.min(clocks.entrySet(), Map.Entry.comparingByValue());
        if (TimeMarks.isFuture(own, earliest.getValue())) {
            LOG.warn(
                    "this node's clock is {} ahead of the clock of {}, so the backup is pruned by that earlier time. Synchronize the clocks.",
                    Durations.format(Duration.ofSeconds(own - earliest.getValue())),
                    earliest.getKey());
        }
        return Math.min(
                estimate(),
                Instant.ofEpochSecond(earliest.getValue()).minus(retention).getEpochSecond());
    }
}
