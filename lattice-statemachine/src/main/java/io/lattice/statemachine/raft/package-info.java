/// Connects the state machine to Apache Ratis, the Raft library. It applies committed log entries,
/// reports their outcomes, and implements Raft snapshots as RocksDB checkpoints.
///
/// Entries are applied on the Raft group's apply thread (Ratis' updater thread). The rest of the
/// state machine does not depend on Ratis' Raft API. The other code that uses it is in the
/// lattice-raft module.
@NullMarked
package io.lattice.statemachine.raft;

import org.jspecify.annotations.NullMarked;
