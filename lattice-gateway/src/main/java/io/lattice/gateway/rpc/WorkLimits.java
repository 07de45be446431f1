package io.lattice.gateway.rpc;

import io.lattice.statemachine.txn.TxnWork;

/// Provides the limits on the cost of applying writes, in the units of [TxnWork] (one key scanned
/// or one KiB read). A single thread applies the writes of all tenants of a Raft group, so the
/// limits are tight when tenants share a group. For a tenant that has a group to itself, the limits
/// only prevent it from stalling the group. A configured limit for one write (`limits.txn_work`)
/// applies in both cases.
final class WorkLimits {
    /// About 0.1 s of applying.
    private static final long SHARED_MAX = 250_000;

    /// Several seconds of applying, and far less than the minute after which a node gives up.
    private static final long ALONE_MAX = 10_000_000;

    /// About 2 ms of applying. A transaction with 128 compares and 128 puts in each branch fits.
    static final long SMALL_MAX = 4_000;

    /// Transactions with at most this many operations on single keys are never estimated.
    private static final int FEW_OPERATIONS = 8;

    private static final int FEW_OPERATIONS_ALONE = 512;

    private final RequestLimits limits;

    WorkLimits(RequestLimits limits) {
        this.limits = limits;
    }

    /// Returns whether a write has to be estimated before it is proposed.
    boolean needsEstimate(TxnWork work) {
        boolean few = work.operations() <= FEW_OPERATIONS;
        if (few && !work.dependsOnData()) {
            return false;
        }
        if (work.hasRanges() || limits.txnWork() > 0 || isShared()) {
            return true;
        }
        return work.dependsOnData() ? !few : work.operations() > FEW_OPERATIONS_ALONE;
    }

    /// Returns the most work that one write may take.
    long writeMax() {
        if (limits.txnWork() > 0) {
            return limits.txnWork();
        }
        return isShared() ? SHARED_MAX : ALONE_MAX;
    }

    /// Returns the work in flight at which a tenant's further writes wait.
    long inFlightMax() {
        return isShared() ? SMALL_MAX : SHARED_MAX;
    }

    /// Returns the work per second of a tenant's writes above [#SMALL_MAX], 0 for no limit.
    long perSecond() {
        return isShared() ? limits.txnWorkPerSecond() : 0;
    }

    private boolean isShared() {
        return limits.sharedGroup().getAsBoolean();
    }
}
