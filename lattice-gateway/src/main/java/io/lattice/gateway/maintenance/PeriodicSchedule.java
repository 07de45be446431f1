package io.lattice.gateway.maintenance;

import io.lattice.statemachine.keyspace.Revision;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/// The auto-compaction schedule that retains the history written in the last `period` (etcd's
/// periodic mode). It compacts once per period, or every hour if the period is longer. The first
/// compaction happens one full period after the start, because the age of earlier revisions is
/// unknown.
final class PeriodicSchedule implements CompactionSchedule {
    private static final long INTERVAL_NANOS_MAX = TimeUnit.HOURS.toNanos(1);
    private static final int LOOKS_PER_INTERVAL = 10;

    /// Bounds the number of samples kept, however long the period is.
    private static final int SAMPLES_PER_PERIOD_MAX = 1_000;

    /// The latest revision at a point in time.
    private record Sample(long nanos, long revision) {}

    private final long period;
    private final long interval;
    private final long sampling;

    /// The samples, oldest first. Once a sample is at least one period old, the first element is
    /// the newest such sample.
    private final Deque<Sample> samples = new ArrayDeque<>();

    private long lookedNanos;
    private long sampledNanos;
    private long doneNanos;
    private boolean began;
    private boolean compacted;

    PeriodicSchedule(long period, long now) {
        this.period = period;
        this.interval = Math.min(period, INTERVAL_NANOS_MAX);
        this.sampling = Math.max(retryNanos(), period / SAMPLES_PER_PERIOD_MAX);
        this.doneNanos = now;
    }

    @Override
    public long poll(long now, long revision, long compactedRevision, boolean leads) {
        if (began && now - lookedNanos < retryNanos()) {
            return NOTHING;
        }
        lookedNanos = now;
        if (!began || now - sampledNanos >= sampling) {
            sampledNanos = now;
            sample(now, revision);
        }
        began = true;
        long wait = compacted ? interval : period;
        long due = revisionAt(now - period);
        return leads && now - doneNanos >= wait && due > Math.max(Revision.EMPTY, compactedRevision)
                ? due
                : NOTHING;
    }

    private void sample(long now, long revision) {
        Sample newest = samples.peekLast();
        if (newest == null || newest.revision != revision) {
            samples.add(new Sample(now, revision));
        }
    }

    /// Returns the latest revision at the given time, or 0 if no sample is that old.
    private long revisionAt(long nanos) {
        long found = NOTHING;
        Sample oldest = samples.peekFirst();
        while (oldest != null && oldest.nanos - nanos <= 0) {
            found = oldest.revision;
            samples.removeFirst();
            Sample next = samples.peekFirst();
            if (next == null || next.nanos - nanos > 0) {
                samples.addFirst(oldest);
                break;
            }
            oldest = next;
        }
        return found;
    }

    @Override
    public void done(long now) {
        doneNanos = now;
        compacted = true;
    }

    @Override
    public long retryNanos() {
        return interval / LOOKS_PER_INTERVAL;
    }

    @Override
    public String mode() {
        return "periodic";
    }
}
