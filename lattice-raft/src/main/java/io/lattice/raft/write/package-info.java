/// Turns mutations into Raft log entries. It queues commands, tracks the proposals in flight, and
/// decides when the next batch is worth the cost of an entry. This package does not depend on
/// Ratis.
@NullMarked
package io.lattice.raft.write;

import org.jspecify.annotations.NullMarked;
