/// Who should lead: a leader that can't do its work gives way, and leaderships are spread over the nodes. Looked at by the Raft ticker,
/// which must not wait; what takes Ratis' lock runs on `lattice-leadership`.
@NullMarked
package io.lattice.raft.leader;

import org.jspecify.annotations.NullMarked;
