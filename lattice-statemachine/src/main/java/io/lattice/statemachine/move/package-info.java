/// Moves a keyspace from this group's store to another group, by proposing the steps of a move in both
/// groups. The code blocks, and runs on one thread for each move. It changes a store only through
/// those steps, and it knows nothing of Raft or of the network.
@NullMarked
package io.lattice.statemachine.move;

import org.jspecify.annotations.NullMarked;
