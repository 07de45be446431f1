/// The entry point to consensus for the gateway and server modules. It contains the Raft server of
/// this process, the process's members of Raft groups, and the handlers for requests from other
/// nodes.
///
/// The subpackages hold the implementation and use Ratis where they must. The gateway and the
/// server do not use Ratis directly. The classes here may be called on any thread, and never block
/// an event loop.
@NullMarked
package io.lattice.raft;

import org.jspecify.annotations.NullMarked;
