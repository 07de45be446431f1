/// Applies committed Raft commands: checks each command, executes it and builds its response.
/// [StateStore] is the facade of the whole state machine core. One log entry can hold many
/// commands, from different clients and tenants.
///
/// Commands run on the apply thread and are deterministic. The outcome and the resulting state
/// depend only on the command and the previous state, so they are the same on every replica. A
/// refused command is reported as a return value. An exception means a broken invariant or a
/// failing disk, and stops the node.
@NullMarked
package io.lattice.statemachine.apply;

import org.jspecify.annotations.NullMarked;
