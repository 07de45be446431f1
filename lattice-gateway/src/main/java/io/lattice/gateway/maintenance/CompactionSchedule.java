package io.lattice.gateway.maintenance;

import io.lattice.cp.policy.CompactionPolicy;
import org.jspecify.annotations.Nullable;

/// Says when one tenant's history is due to be compacted, and up to which revision, by the rules of etcd's auto-compaction. Knows
/// no clock: each call says what time it is, in nanoseconds of one clock.
///
/// Owned by the thread that looks. It looks on every member, so that one that comes to lead knows the past.
sealed interface CompactionSchedule permits PeriodicSchedule, RevisionSchedule {
    /// What there is to do.
    int NOTHING = 0;

    /// The schedule of a policy from now on; null if it compacts nothing.
    static @Nullable CompactionSchedule of(CompactionPolicy policy, long now) {
        return switch (policy) {
            case CompactionPolicy.Off _ -> null;
            case CompactionPolicy.Periodic periodic ->
                    new PeriodicSchedule(periodic.retention().toNanos(), now);
            case CompactionPolicy.Revisions revisions ->
                    new RevisionSchedule(revisions.retention(), now);
        };
    }

    /// Takes note of the newest revision.
    ///
    /// @param compacted the revision up to which the history is compacted
    /// @param leads whether this node would compact
    /// @return the revision to compact, or [#NOTHING]
    long poll(long now, long revision, long compacted, boolean leads);

    /// What was due is done. If nobody says so, it is due again after [#retryNanos].
    void done(long now);

    /// How long a compaction that failed has to wait.
    long retryNanos();

    /// The mode's name in etcd's log.
    String mode();
}
