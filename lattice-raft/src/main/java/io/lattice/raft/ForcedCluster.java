package io.lattice.raft;

import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.LoneCluster;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.util.List;

/// What is left to do when the majority of a cluster is lost for good.
public final class ForcedCluster {
    private ForcedCluster() {}

    /// Work that is done when it is certain that the cluster will be forced.
    @FunctionalInterface
    public interface Preparation {
        /// Runs before any log or store is changed.
        void run() throws IOException;
    }

    /// Makes this node the only voter of what its directories hold; others can join it. Call it before a
    /// [RaftHost] is started.
    ///
    /// @param groups all groups in which this node has a place
    /// @throws IOException if a directory can't be used
    public static void make(
            RaftSettings settings, List<GroupSettings> groups, Preparation preparation)
            throws IOException, InterruptedException {
        new LoneCluster(
                        settings.node(),
                        groups,
                        settings.tls(),
                        settings.ratis().electionTimeoutMax())
                .make(StoreOptions.defaults(), preparation::run);
    }
}
