/// Limits the number of connections that the ports accept, so that file descriptors remain for the
/// log and the store, and sets the number of event loops that serve the connections. The classes
/// are thread-safe and run on the ports' event loops.
@NullMarked
package io.lattice.raft.connections;

import org.jspecify.annotations.NullMarked;
