package io.lattice.raft;

import io.lattice.proto.command.Command;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import java.io.IOException;
import java.util.function.Consumer;

/// What a node's background work needs of its member of a Raft group: the state, a way to change it,
/// and the leadership. A node has a [GroupHandle], and a test may have a store alone. Thread-safe.
public interface GroupReplica {
    /// Returns the state store to read from. Call this method for each read, because a snapshot
    /// from the leader replaces the store.
    StateStore store();

    /// Returns the latest state that this node knows for all keyspaces. Works even while the state
    /// store is unavailable.
    Keyspaces keyspaces();

    /// Returns the state of one of the [#keyspaces].
    default Keyspace keyspace(int id) {
        return keyspaces().get(id);
    }

    /// Returns the [FeatureLevel] that all members support, as far as this node knows.
    int featureLevel();

    /// Frees the disk space on this node that a keyspace's deleted and compacted data occupies. May
    /// take a long time.
    void reclaim(int keyspace) throws IOException;

    /// Returns whether a store that the caller is reading is still the current one. If it is not,
    /// the store is due to be closed, and closing it waits for its readers.
    default boolean isCurrent(StateStore read) {
        try {
            return store() == read;
        } catch (StoreUnavailableException e) {
            return false;
        }
    }

    /// Returns whether this node knows that all members support a [FeatureLevel].
    default boolean has(int featureLevel) {
        return featureLevel() >= featureLevel;
    }

    /// Proposes a command, as [Proposer#propose] does.
    void propose(Command command, Proposer.Completion completion);

    /// Runs one of the callbacks: `current` once this node has applied all that the group has
    /// acknowledged so far. They must not block.
    void catchUp(long deadlineNanos, Runnable current, Consumer<ProposalFailure> failed);

    long term();

    /// Returns whether this member leads, and has committed an entry of its term.
    boolean isReadyLeader();

    boolean knowsLeader();
}
