/// The channel between the nodes, on the Raft port, and what stands before all that this port serves. Runs on the event loops of that
/// port and of the channels, and must not wait there. Knows no groups' state.
@NullMarked
package io.lattice.raft.peer;

import org.jspecify.annotations.NullMarked;
