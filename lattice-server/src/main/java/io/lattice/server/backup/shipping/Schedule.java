package io.lattice.server.backup.shipping;

import io.lattice.proto.store.BackupMark;
import java.time.Duration;

/// Decides when the parts of a tenant's backup are due.
///
/// @param interval the shortest time between two segments
/// @param retention the setting of this node. [Expiry] decides what is deleted
record Schedule(Duration interval, Duration retention) {

    static final Duration BASE_AGE_MAX = Duration.ofDays(1);

    /// A base is due when the segments after the last one are this many times its size. That bounds
    /// the time of a restore, while bases cost only a fraction of what segments do.
    private static final int SEGMENTS_PER_BASE = 4;

    private static final long SEGMENT_BYTES_MIN = 64 << 20;
    private static final Duration RETRY_PAUSE_MAX = Duration.ofSeconds(10);
    private static final Duration POLL_PAUSE_MAX = Duration.ofSeconds(5);
    private static final Duration UPKEEP_PAUSE_MAX = Duration.ofMinutes(10);

    /// Returns whether the next segment should come with a base.
    boolean isBaseDue(BackupMark mark, long nowSecond) {
        BackupMark.Base base = mark.getBase();
        long ageMax = Math.min(BASE_AGE_MAX.toSeconds(), retention.toSeconds());
        boolean requested =
                base.getSequence() < mark.getRequestedBase()
                        && mark.getSequence() + 1 >= mark.getRequestedBase();
        return requested
                || base.getSequence() < mark.getChainStart()
                || !mark.getBaseFailure().isEmpty()
                || mark.getBytesSinceBase()
                        > Math.max(SEGMENT_BYTES_MIN, SEGMENTS_PER_BASE * base.getBytes())
                || (mark.getSequence() > base.getSequence()
                        && Math.abs(nowSecond - base.getSecond()) >= ageMax);
    }

    /// Returns the pause after a failed attempt.
    long retryNanos() {
        return Math.min(interval.toNanos(), RETRY_PAUSE_MAX.toNanos());
    }

    /// Returns the pause between two checks of the stored objects, each followed by pruning.
    long upkeepNanos() {
        return Math.min(UPKEEP_PAUSE_MAX.toNanos(), retention.dividedBy(2).toNanos());
    }

    /// Returns the pause between two looks for other clusters' claims.
    Duration pollPause() {
        return interval.compareTo(POLL_PAUSE_MAX) < 0 ? interval : POLL_PAUSE_MAX;
    }
}
