/// Takes each call to the Raft group that serves its tenant: on this node, or by relaying it to a member
/// of that group. It also checks the fence for calls, and repeats those that the fence has refused. The
/// code runs on event loops, and never blocks.
@NullMarked
package io.lattice.gateway.routing;

import org.jspecify.annotations.NullMarked;
