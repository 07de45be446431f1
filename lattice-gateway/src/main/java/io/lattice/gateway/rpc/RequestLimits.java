package io.lattice.gateway.rpc;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Bounds of a single request.
///
/// @param requestBytes encoded size of the replicated request, bytes
/// @param txnOps operations of a txn
/// @param timeout how long a request may wait for consensus
/// @param txnWork the work that one write may take to apply; 0: by the tenants of the group
/// @param txnWorkPerSecond the work that a tenant's expensive writes may take; 0: unlimited
/// @param sharedGroup tells whether the group holds more than one tenant
public record RequestLimits(
        int requestBytes,
        int txnOps,
        Duration timeout,
        long txnWork,
        long txnWorkPerSecond,
        BooleanSupplier sharedGroup) {
    /// What etcd's replicated form adds to a request: its own header with a request id, and the field around it.
    private static final int ENVELOPE_BYTES = 19;

    /// Whether a request is larger than allowed in the form in which etcd would replicate it.
    public boolean isTooLarge(int encodedBytes) {
        return encodedBytes + ENVELOPE_BYTES > requestBytes;
    }
}
