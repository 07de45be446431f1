package io.lattice.statemachine.lease;

import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// A priority queue that finds expired leases. It orders them by deadline and then by id, so the
/// order is the same on every replica.
///
/// Renewals are the most frequent lease operation, so they do not touch the queue. A lease stays
/// queued under the deadline that it had when it was added. When that deadline passes and the lease
/// has been renewed in the meantime, it is queued again. A revoked lease stays until it reaches the
/// head of the queue or too many revoked leases have accumulated.
///
/// Only the apply thread uses this class.
final class ExpiryQueue {
    /// This many revoked leases may stay in the queue, no matter how few live ones it holds.
    private static final int REVOKED_MAX = 1_024;

    private final PriorityQueue<Lease> leases =
            new PriorityQueue<>(
                    Comparator.<Lease>comparingLong(lease -> lease.queuedMs)
                            .thenComparing(Lease::id));
    private int revoked;

    void add(Lease lease) {
        lease.queuedMs = lease.deadlineMs();
        leases.add(lease);
    }

    /// Returns the first lease whose deadline is at or before `nowMs`, or null if there is none.
    @Nullable Lease firstExpired(long nowMs) {
        for (Lease first = leases.peek(); first != null; first = leases.peek()) {
            if (first.isRevoked()) {
                leases.remove();
                revoked--;
            } else if (first.queuedMs > nowMs) {
                return null;
            } else if (first.queuedMs == first.deadlineMs()) {
                return first;
            } else {
                leases.remove();
                add(first);
            }
        }
        return null;
    }

    /// Records that a queued lease was revoked, and purges revoked leases if there are too many.
    void noteRevoked() {
        revoked++;
        if (revoked > REVOKED_MAX && revoked > leases.size() / 2) {
            leases.removeIf(Lease::isRevoked);
            revoked = 0;
        }
    }
}
