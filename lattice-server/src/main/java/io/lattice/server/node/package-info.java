/// The composition root of a Lattice node. This package builds a node from its components (Raft
/// groups, stores, gRPC services and telemetry), and defines the order in which they start
/// (`StartSteps`) and stop (`LatticeNode`).
@NullMarked
package io.lattice.server.node;

import org.jspecify.annotations.NullMarked;
