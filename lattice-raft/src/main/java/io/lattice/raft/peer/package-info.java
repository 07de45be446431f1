/// Implements Lattice's node-to-node gRPC channel on the Raft port, and the checks that guard every
/// service on that port.
///
/// This code runs on the event loops of the port and of the outgoing channels, and must not block
/// there. It knows nothing about the state of the Raft groups.
@NullMarked
package io.lattice.raft.peer;

import org.jspecify.annotations.NullMarked;
