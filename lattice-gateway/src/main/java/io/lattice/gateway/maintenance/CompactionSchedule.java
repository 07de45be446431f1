package io.lattice.gateway.maintenance;

import io.lattice.cp.policy.CompactionPolicy;
import org.jspecify.annotations.Nullable;

/// Decides when one tenant's history is due for compaction, and up to which revision, following the
/// rules of etcd's auto-compaction. A schedule has no clock of its own. Each call passes the
/// current time, in nanoseconds of the same clock.
///
/// A schedule is owned by the polling thread. Every member polls its schedules, so that a member
/// that becomes the leader already knows the earlier revisions.
sealed interface CompactionSchedule permits PeriodicSchedule, RevisionSchedule {
    /// The result of a poll when no compaction is due.
    int NOTHING = 0;

    /// Returns a schedule for the policy that starts at `now`, or null if compaction is off.
    static @Nullable CompactionSchedule of(CompactionPolicy policy, long now) {
        return switch (policy) {
            case CompactionPolicy.Off _ -> null;
            case CompactionPolicy.Periodic periodic ->
                    new PeriodicSchedule(periodic.retention().toNanos(), now);
            case CompactionPolicy.Revisions revisions ->
                    new RevisionSchedule(revisions.retention(), now);
        };
    }

    /// Records the latest revision and checks whether a compaction is due.
    ///
    /// @param compacted the revision up to which the history is already compacted
    /// @param leads whether this node would run a compaction that is due
    /// @return the revision to compact to, or [#NOTHING]
    long poll(long now, long revision, long compacted, boolean leads);

    /// Records that the due compaction succeeded. Without this call, it becomes due again after
    /// [#retryNanos].
    void done(long now);

    /// Returns the delay before a failed compaction is retried.
    long retryNanos();

    /// Returns the name that etcd's log uses for this compaction mode.
    String mode();
}
