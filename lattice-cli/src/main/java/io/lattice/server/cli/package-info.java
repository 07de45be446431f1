/// The `lattice` command-line program: its commands, logging setup, process shutdown and exit codes
/// (0 for success, 1 for failure, 2 for wrong usage or configuration).
///
/// Commands run on the main thread, and a stop signal is handled on the JVM's shutdown thread. This
/// package does not set up Raft, gRPC or the store. The `start` command passes a valid
/// configuration to [io.lattice.server.node.LatticeNode], which does.
@NullMarked
package io.lattice.server.cli;

import org.jspecify.annotations.NullMarked;
