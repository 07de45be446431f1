/// Manages Raft group membership: how a node founds (bootstraps), joins and leaves a group, and
/// under which identity.
///
/// This code waits for other nodes, so it runs only on threads that may block: the thread that
/// opens the group, or a virtual thread for each change.
@NullMarked
package io.lattice.raft.member;

import org.jspecify.annotations.NullMarked;
