/// Manages leases: which leases exist, when they expire on the replicated clock, and which keys are
/// attached to them.
///
/// Only the apply thread changes leases. It relies on the Raft log alone, and uses no system clock
/// or timer. The in-memory state is rebuilt from the store when the store is opened.
@NullMarked
package io.lattice.statemachine.lease;

import org.jspecify.annotations.NullMarked;
