package io.lattice.gateway.rpc;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// The limits on the size, duration and cost of a single request. Cost is measured in work units,
/// where one unit is one key scanned or one KiB read.
///
/// @param requestBytes the maximum encoded size of the replicated request, in bytes
/// @param txnOps the maximum number of operations in a transaction
/// @param timeout how long a request may wait for consensus
/// @param txnWork the maximum work to apply one write; 0 selects a default that depends on whether
///     tenants share the Raft group
/// @param txnWorkPerSecond the maximum work per second for a tenant's expensive writes, enforced
///     only while tenants share the group; 0 means unlimited
/// @param sharedGroup reports whether the group holds more than one tenant
public record RequestLimits(
        int requestBytes,
        int txnOps,
        Duration timeout,
        long txnWork,
        long txnWorkPerSecond,
        BooleanSupplier sharedGroup) {
    /// The bytes that etcd adds when it replicates a request: a header with a request ID, and the
    /// enclosing field.
    private static final int ENVELOPE_BYTES = 19;

    /// Returns whether a request exceeds the size limit in the form in which etcd would replicate
    /// it.
    public boolean isTooLarge(int encodedBytes) {
        return encodedBytes + ENVELOPE_BYTES > requestBytes;
    }
}
