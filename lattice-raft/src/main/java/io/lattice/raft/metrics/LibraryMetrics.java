package io.lattice.raft.metrics;

import com.codahale.metrics.MetricRegistry;

/// A Dropwizard metric registry of a library such as Ratis, with the labels under which it is
/// exported.
///
/// @param component the library component that the metrics describe, such as `log_worker`
/// @param group the Raft group that the metrics describe; empty if there is none
public record LibraryMetrics(String component, String group, MetricRegistry registry) {}
