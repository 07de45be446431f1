package io.lattice.cp.policy;

import java.time.Duration;

/// A tenant's automatic compaction policy, which determines how much history is retained.
public sealed interface CompactionPolicy {
    /// The policy that disables automatic compaction.
    CompactionPolicy OFF = new Off();

    /// The longest time for which history can be kept.
    Duration RETENTION_MAX = Duration.ofDays(365);

    /// Disables automatic compaction.
    record Off() implements CompactionPolicy {}

    /// Retains the history written within the given period.
    record Periodic(Duration retention) implements CompactionPolicy {
        public Periodic {
            if (retention.toSeconds() < 1 || retention.compareTo(RETENTION_MAX) > 0) {
                throw new IllegalArgumentException(
                        "invalid retention " + retention + ": expected PT1S to " + RETENTION_MAX);
            }
        }
    }

    /// Retains the given number of most recent revisions.
    record Revisions(long retention) implements CompactionPolicy {
        public Revisions {
            if (retention < 1) {
                throw new IllegalArgumentException(
                        "invalid retention " + retention + ": expected 1 or more revisions");
            }
        }
    }

    /// Returns a policy that retains history for the given period. Zero disables automatic
    /// compaction.
    static CompactionPolicy periodic(Duration retention) {
        return retention.isZero() ? OFF : new Periodic(retention);
    }

    /// Returns a policy that retains the given number of revisions. Zero disables automatic
    /// compaction.
    static CompactionPolicy revisions(long retention) {
        return retention == 0 ? OFF : new Revisions(retention);
    }
}
