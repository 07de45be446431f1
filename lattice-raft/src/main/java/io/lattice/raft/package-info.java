/// The door to consensus, and all that the rest of the gateway needs of it: the server in this process, the groups that it is a member
/// of, and what other nodes ask of them. What they do is in the packages below, which see Ratis where they must; nothing else in the
/// gateway does. Called on any thread, and never blocks an event loop.
@NullMarked
package io.lattice.raft;

import org.jspecify.annotations.NullMarked;
