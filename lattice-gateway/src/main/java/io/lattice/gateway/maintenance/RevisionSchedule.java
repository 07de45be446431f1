package io.lattice.gateway.maintenance;

import io.lattice.statemachine.keyspace.Revision;
import java.util.concurrent.TimeUnit;

/// The auto-compaction schedule that retains a fixed number of the latest revisions (etcd's
/// revision mode). It compacts the older revisions every five minutes.
final class RevisionSchedule implements CompactionSchedule {
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final long retention;
    private long lookedNanos;

    RevisionSchedule(long retention, long now) {
        this.retention = retention;
        this.lookedNanos = now;
    }

    @Override
    public long poll(long now, long revision, long compacted, boolean leads) {
        if (now - lookedNanos < INTERVAL_NANOS) {
            return NOTHING;
        }
        lookedNanos = now;
        long due = revision - retention;
        return leads && due > Math.max(Revision.EMPTY, compacted) ? due : NOTHING;
    }

    @Override
    public void done(long now) {
        // The time of the next check does not depend on the result.
    }

    @Override
    public long retryNanos() {
        return INTERVAL_NANOS;
    }

    @Override
    public String mode() {
        return "revision";
    }
}
