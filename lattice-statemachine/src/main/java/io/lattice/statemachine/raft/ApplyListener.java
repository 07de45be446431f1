package io.lattice.statemachine.raft;

import io.lattice.proto.command.CommandBatch;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Callbacks through which the state machine notifies the rest of the node of applied log entries,
/// installed snapshots, leader changes and fatal failures.
///
/// Every method except [#leaderChanged], [#logSyncing] and [#failed] runs on the Raft group's apply
/// thread (Ratis' updater thread). No entry is applied while such a callback runs, so it must not
/// block.
///
/// One log entry holds a batch of proposals. A proposal is a list of commands that one node
/// submitted together, and its origin is a random number that identifies the process of that node.
public interface ApplyListener {
    /// Returns whether `origin` marks a proposal of this node, in which case a local caller is
    /// waiting for its outcomes.
    boolean isOrigin(long origin);

    /// Reports that an entry is committed and about to be applied.
    void committed(LogPosition position, CommandBatch batch);

    /// Reports that an entry was applied and that its effects are visible to readers.
    ///
    /// @param outcomes for each proposal of the batch, the outcomes of its commands, or an empty
    ///     list if [#isOrigin] returned false
    void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> outcomes);

    /// Reports that the applied position advanced over an entry without commands, such as a Raft
    /// configuration entry.
    void advanced(LogPosition position);

    /// Reports that a leader's snapshot replaced the whole state. The entries that the snapshot
    /// covers are not applied or reported individually.
    void snapshotInstalled(LogPosition position);

    /// Reports a change of the leader known to this node; null means no leader. Runs under a Ratis
    /// lock, so any work must be handed to another thread.
    void leaderChanged(@Nullable String leaderNodeId);

    /// Reports that appended entries are about to be fsynced and then acknowledged. Runs on the
    /// thread that writes the log.
    ///
    /// @param last the index of the last of these entries
    /// @throws IOException if the entries cannot be made durable
    void logSyncing(long last) throws IOException;

    /// Reports a fatal failure. The process must stop, or it would lose writes or diverge.
    void failed(String what, Throwable cause);
}
