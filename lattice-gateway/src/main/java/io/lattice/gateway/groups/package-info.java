/// Calls to a Raft group that this node need not be a member of: the choice of a member, the client, and
/// the service that responds on the Raft port. The calls block, so they run on threads of their own and
/// never on an event loop.
@NullMarked
package io.lattice.gateway.groups;

import org.jspecify.annotations.NullMarked;
