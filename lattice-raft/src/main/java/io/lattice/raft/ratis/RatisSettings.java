package io.lattice.raft.ratis;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/// What Ratis is told of the configuration.
///
/// @param alone whether this node is the only voter of all its groups, and has nobody to wait for
/// @param bindHost local address to listen on; empty for all
/// @param bindPort local port for Raft and for the channel between the nodes
/// @param moreBinds where that port listens besides
/// @param electionTimeoutMin shortest silence of a leader after which a follower campaigns
/// @param electionTimeoutMax longest such silence
/// @param segmentSizeBytes size at which a log segment is closed
/// @param logRetainedEntries entries kept behind a snapshot, so that a short absence needs no snapshot
/// @param syncPause how long after a write the log is synced if nobody waits for that
public record RatisSettings(
        boolean alone,
        String bindHost,
        int bindPort,
        List<InetSocketAddress> moreBinds,
        Duration electionTimeoutMin,
        Duration electionTimeoutMax,
        long segmentSizeBytes,
        long logRetainedEntries,
        Duration syncPause) {
    /// The pause of a node in operation.
    public static final Duration SYNC_PAUSE = Duration.ofMillis(100);

    public RatisSettings {
        moreBinds = List.copyOf(moreBinds);
    }
}
