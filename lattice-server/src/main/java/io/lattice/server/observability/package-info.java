/// Exposes a node's state to operators: Prometheus metrics, the status page, the slow request log,
/// and the formats of the ordinary and audit logs.
///
/// Calls are counted on the event loops, using only adders. Everything else is read on demand, on
/// the threads of the telemetry port. This package never changes a node's behaviour and does not
/// access Raft or the store. Instead, the `node` package supplies a
/// [io.lattice.server.observability.NodeSnapshot] for each request.
@NullMarked
package io.lattice.server.observability;

import org.jspecify.annotations.NullMarked;
