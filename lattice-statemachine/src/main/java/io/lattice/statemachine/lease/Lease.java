package io.lattice.statemachine.lease;

/// The in-memory state of one lease: its id, TTL and deadline, and whether it has been revoked.
/// Only the apply thread uses this class.
final class Lease {
    private final LeaseId id;
    private final long ttlSeconds;
    private long deadlineMs;
    private boolean revoked;

    /// The sort key in [ExpiryQueue]: the deadline at the time the lease was queued. It may change
    /// only while the lease is not in the queue.
    long queuedMs;

    Lease(LeaseId id, LeaseRecord record) {
        this.id = id;
        this.ttlSeconds = record.ttlSeconds();
        this.deadlineMs = record.deadlineMs();
        this.queuedMs = deadlineMs;
    }

    LeaseId id() {
        return id;
    }

    long ttlSeconds() {
        return ttlSeconds;
    }

    /// Returns the deadline on the replicated lease clock.
    long deadlineMs() {
        return deadlineMs;
    }

    /// Extends the deadline, but never shortens it. A renewal can compute an earlier deadline,
    /// because the allowance for late clock ticks may have shrunk.
    void extendTo(long newDeadlineMs) {
        deadlineMs = Math.max(deadlineMs, newDeadlineMs);
    }

    LeaseRecord record() {
        return new LeaseRecord(ttlSeconds, deadlineMs);
    }

    void markRevoked() {
        revoked = true;
    }

    boolean isRevoked() {
        return revoked;
    }
}
