/// Decides which node should lead a Raft group. A leader that cannot do its work gives up
/// leadership, leadership is balanced across the nodes, and a node that may have lost log entries
/// is restricted in voting.
///
/// The checks run on the Raft ticker thread, which must not block. Operations that take Ratis' lock
/// run on the thread `lattice-leadership`.
@NullMarked
package io.lattice.raft.leader;

import org.jspecify.annotations.NullMarked;
