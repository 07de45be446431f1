package io.lattice.server.backup.shipping;

import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.NodeClock;
import java.util.List;
import java.util.function.Supplier;

/// What the shippers of all tenants on a node share.
///
/// @param calls the way to the location for all but the bases
/// @param upkeep runs the periodic checks and the pruning
record Shipping(
        Schedule schedule,
        Continuity continuity,
        Ownership ownership,
        BackupCluster cluster,
        VoterCheck voters,
        Expiry expiry,
        GuardedCalls calls,
        BaseWriter bases,
        Workers upkeep,
        NodeClock clock)
        implements AutoCloseable {
    private static final int LARGE_SEGMENTS_MAX = 4;
    private static final int UPKEEPS_MAX = 4;

    /// Creates the parts for one node.
    ///
    /// @param lives returns the node's life, which may change, and is empty while it is unknown
    static Shipping of(
            Location location,
            Destination destination,
            Schedule schedule,
            Supplier<String> lives,
            Supplier<List<HostedTenant>> tenants,
            BackupCluster cluster,
            NodeClock clock) {
        GuardedCalls calls = new GuardedCalls(destination, "lattice-backup-io", LARGE_SEGMENTS_MAX);
        ObjectStore store = calls.store(() -> {});
        Ownership ownership = new Ownership(lives, tenants, schedule, store, clock);
        return new Shipping(
                schedule,
                new Continuity(location.toString()),
                ownership,
                cluster,
                new VoterCheck(ownership, cluster, clock),
                new Expiry(schedule, ownership, cluster, store, clock),
                calls,
                new BaseWriter(destination, clock),
                new Workers("lattice-backup-upkeep", UPKEEPS_MAX),
                clock);
    }

    /// Returns the location, for a caller that holds no view.
    ObjectStore store() {
        return calls.store(() -> {});
    }

    /// Abandons the work in flight.
    @Override
    public void close() {
        upkeep.close();
        bases.close();
        calls.close();
    }
}
