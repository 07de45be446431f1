/// Repeats a node's background work, and lets that work rest while the node is idle.
@NullMarked
package io.lattice.raft.polls;

import org.jspecify.annotations.NullMarked;
