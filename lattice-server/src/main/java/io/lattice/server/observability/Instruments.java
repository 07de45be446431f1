package io.lattice.server.observability;

import io.lattice.gateway.health.HealthChecks;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.PeerLink;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/// What is counted while a node works. Thread-safe.
///
/// @param syncs of the Raft logs, one for each group that is open
/// @param applies of committed entries, one for each group that is open
/// @param dirtyEpochs calls refused since they named another routing epoch
/// @param peers the connections to the other nodes
/// @param health the checks of this node
public record Instruments(
        CallMetrics calls,
        Supplier<List<DurationHistogram>> syncs,
        Supplier<List<DurationHistogram>> applies,
        LongAdder dirtyEpochs,
        Supplier<List<PeerLink>> peers,
        HealthChecks health) {}
