package io.lattice.server.node;

import io.lattice.statemachine.keyspace.Operations;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// What the node's groups have applied since it started: never less than before. A store's own count begins anew when the group
/// takes up a snapshot, and a group may leave. Thread-safe.
final class AppliedTotals {
    private final Map<String, Operations> newest = new HashMap<>();
    private Operations earlier = Operations.NONE;

    /// Looks at a group.
    ///
    /// @param count of its store
    synchronized void poll(String group, Supplier<Operations> count) {
        Operations now = count.get();
        Operations last = newest.put(group, now);
        if (last != null && now.isBehind(last)) {
            earlier = earlier.plus(last);
        }
    }

    /// All that was seen.
    synchronized Operations sum() {
        return newest.values().stream().reduce(earlier, Operations::plus);
    }
}
