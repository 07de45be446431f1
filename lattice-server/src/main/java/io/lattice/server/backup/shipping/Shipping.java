package io.lattice.server.backup.shipping;

import io.lattice.server.backup.objects.ObjectStore;

/// What the shippers of all tenants on a node share.
///
/// @param calls the way to the location for all but the bases
/// @param upkeep runs the periodic checks and the pruning
record Shipping(
        Schedule schedule,
        Continuity continuity,
        Ownership ownership,
        GuardedCalls calls,
        BaseWriter bases,
        Workers upkeep) {

    /// Returns the location, for a caller that holds no view.
    ObjectStore store() {
        return calls.store(() -> {});
    }
}
