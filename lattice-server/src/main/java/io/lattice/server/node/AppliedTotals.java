package io.lattice.server.node;

import io.lattice.statemachine.keyspace.Operations;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// Accumulates the numbers of puts, deletions and transactions that the node's Raft groups have
/// applied since the node started. The totals are exported as Prometheus counters, so they must
/// never decrease. This class ensures that, even though a store's own counts restart when its group
/// installs a snapshot, and a group may leave the node. Thread-safe.
final class AppliedTotals {
    private final Map<String, Operations> newest = new HashMap<>();
    private Operations earlier = Operations.NONE;

    /// Records the current counts of a group.
    ///
    /// @param count supplies the counts of the group's store
    synchronized void poll(String group, Supplier<Operations> count) {
        Operations now = count.get();
        Operations last = newest.put(group, now);
        if (last != null && now.isBehind(last)) {
            earlier = earlier.plus(last);
        }
    }

    /// Returns the totals of all operations recorded so far.
    synchronized Operations sum() {
        return newest.values().stream().reduce(earlier, Operations::plus);
    }
}
