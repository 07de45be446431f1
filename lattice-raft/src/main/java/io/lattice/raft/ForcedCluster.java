package io.lattice.raft;

import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.LoneCluster;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.util.List;
import java.util.function.IntToLongFunction;

/// Recovers from the permanent loss of a quorum by making this node the only voter of its Raft
/// groups, like etcd's `--force-new-cluster`. Groups that still have a leader on another node are
/// not forced: this node rejoins them. The recovery is refused if no group is lost, or if other
/// nodes still run a group without a leader. [LoneCluster] does the work.
public final class ForcedCluster {
    private ForcedCluster() {}

    /// A callback that may refuse the data from which a group would be forced.
    @FunctionalInterface
    public interface Inspection {
        /// Checks the state at the end of the group's log.
        ///
        /// @param raftId this node's Raft id in the former cluster
        void check(ReadView state, String raftId) throws IOException;
    }

    /// A callback that runs once it is certain that the single-voter cluster will be forced.
    @FunctionalInterface
    public interface Preparation {
        /// Runs before any log or store is changed.
        void run() throws IOException;
    }

    /// Makes this node the only voter of the groups stored in its directories. Other nodes can join
    /// it afterwards. Call this method before a [RaftHost] is started.
    ///
    /// @param groups all groups that this node belongs to
    /// @param bumps returns the amount by which to raise a keyspace's revision
    /// @param repeated whether the option may have been left over from the last start
    /// @param salvages whether to accept a log that is damaged or gone
    /// @return the names of the forced groups
    /// @throws IOException if a directory can't be used
    public static List<String> make(
            RaftSettings settings,
            List<GroupSettings> groups,
            IntToLongFunction bumps,
            boolean repeated,
            boolean salvages,
            Inspection inspection,
            Preparation preparation)
            throws IOException, InterruptedException {
        return new LoneCluster(
                        settings.node(),
                        groups,
                        settings.tls(),
                        settings.ratis().electionTimeoutMax(),
                        salvages)
                .make(
                        StoreOptions.defaults(),
                        bumps,
                        repeated,
                        inspection::check,
                        preparation::run);
    }
}
