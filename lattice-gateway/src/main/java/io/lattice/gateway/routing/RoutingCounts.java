package io.lattice.gateway.routing;

import java.util.concurrent.atomic.LongAdder;

/// Counts the calls of this node's clients that did not go straight to a group of this node.
/// Thread-safe.
///
/// @param dirtyEpochs the calls that were refused because they named another routing epoch
/// @param relayed the attempts to relay a call to another node
/// @param delayed the calls that had to be routed again, because no group served their tenant
public record RoutingCounts(LongAdder dirtyEpochs, LongAdder relayed, LongAdder delayed) {
    /// Creates counts that are zero.
    public RoutingCounts() {
        this(new LongAdder(), new LongAdder(), new LongAdder());
    }
}
