package io.lattice.server.observability;

import io.lattice.gateway.health.HealthChecks;
import io.lattice.gateway.routing.RoutingCounts;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.vitals.CertificateDates;
import io.lattice.server.vitals.Disks;
import java.util.List;
import java.util.function.Supplier;

/// The live counters and histograms that a running node updates and a metrics scrape reads.
/// Thread-safe.
///
/// @param syncs the fsync durations of the Raft log, one histogram for each open group
/// @param applies the apply durations of committed entries, one histogram for each open group
/// @param peers the statistics of the connections to the other nodes
/// @param health the results of this node's health checks
public record Instruments(
        CallMetrics calls,
        Supplier<List<DurationHistogram>> syncs,
        Supplier<List<DurationHistogram>> applies,
        RoutingCounts routing,
        Supplier<List<Peer>> peers,
        HealthChecks health,
        Disks disks,
        CertificateDates certificates) {}
