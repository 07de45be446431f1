package io.lattice.server.backup.shipping;

import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.util.concurrent.ThreadLocalRandom;

/// Names a tenant's next segment. A leader records each attempt in the mark before the upload. A later
/// attempt therefore sorts after an earlier one whatever the clocks say, and a segment that the mark
/// does not know shows that the cluster's disks are an older copy.
final class SegmentNames {

    private static final int FIRST_RANDOM_MAX = 1 << 30;

    private SegmentNames() {}

    /// Returns a second before which all changes so far were made.
    static long nextSecond(Keyspace state, long nowSecond) {
        return Math.max(nowSecond, state.markedSecond()) + 1;
    }

    /// Adds an attempt to a mark.
    ///
    /// @param currentSecond the state has all changes before this second
    static BackupMark.Builder withAttempt(
            BackupMark.Builder mark, Keyspace state, long currentSecond) {
        BackupMark.Attempts.Builder attempts = mark.getAttemptsBuilder();
        if (attempts.getCount() == 0) {
            attempts.setFirst(ThreadLocalRandom.current().nextInt(FIRST_RANDOM_MAX));
        }
        attempts.setCount(attempts.getCount() + 1)
                .setSecond(secondAfter(attempts.getSecond(), state, currentSecond));
        return mark;
    }

    /// An attempt whose clock had jumped far ahead must not date the following ones.
    private static long secondAfter(long attempted, Keyspace state, long nowSecond) {
        long next = nextSecond(state, nowSecond);
        return TimeMarks.isFuture(attempted, next) ? next : Math.max(attempted, next);
    }

    /// Returns the name for the last recorded attempt.
    static ObjectName.Segment recorded(Keyspace state, BackupMark.Attempts attempts) {
        return name(state, attempts.getSecond(), attempts.getFirst() + attempts.getCount());
    }

    /// Returns the name for a node that stops.
    static ObjectName.Segment unrecorded(Keyspace state, NodeClock clock) {
        return name(
                state,
                secondAfter(state.backup().getAttempts().getSecond(), state, clock.epochSecond()),
                ThreadLocalRandom.current()
                        .nextInt(ObjectName.Segment.UNRECORDED_MIN, Integer.MAX_VALUE));
    }

    private static ObjectName.Segment name(Keyspace state, long second, int random) {
        BackupMark from = state.backup();
        return new ObjectName.Segment(
                from.getSequence() + 1, from.getRevision() + 1, state.revision(), second, random);
    }

    /// Returns whether a segment that follows the mark may have changes that this cluster has not made. A
    /// node reads no backups, so the name decides. If the attempts cannot tell, the tenant must have
    /// reached the segment's revision before the segment's time.
    static boolean isForeign(ObjectName name, TenantView view) {
        BackupMark.Attempts attempts = view.state().backup().getAttempts();
        boolean recorded =
                name.random() > attempts.getFirst()
                        && name.random() <= attempts.getFirst() + attempts.getCount();
        if (name.revision() > view.state().revision()
                || (attempts.getComplete()
                        && !recorded
                        && name.random() < ObjectName.Segment.UNRECORDED_MIN)) {
            return true;
        }
        try (TimeMarks times = new TimeMarks(view.view().stored(), view.state().id())) {
            TimeMark made = times.of(name.revision());
            return made != null && made.getSecond() >= name.second();
        }
    }
}
