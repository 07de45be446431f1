/// Who is in a group: how a node founds it, comes into it and leaves it, and under which identity. Waits for other nodes, so on threads
/// that may block only: the group's opener, or a virtual one for each change.
@NullMarked
package io.lattice.raft.member;

import org.jspecify.annotations.NullMarked;
