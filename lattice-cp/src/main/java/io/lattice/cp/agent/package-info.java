/// The agent that keeps a node's manifest (the cluster's tenants and Raft groups) up to date with
/// the control plane. It keeps the last valid manifest in memory and on disk, and tracks the time
/// since its last confirmation. One thread reads from the control plane, and any thread may query
/// the agent. This package depends on neither the server modules nor the store.
@NullMarked
package io.lattice.cp.agent;

import org.jspecify.annotations.NullMarked;
