package io.lattice.raft.ratis;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/// The part of a node's configuration that applies to the Ratis server and its Raft logs.
///
/// @param alone whether this node is the only voter of all its groups, and so need not wait for
///     other nodes
/// @param bindHost the local address to listen on; empty for all addresses
/// @param bindPort the local port for Raft and for Lattice's own peer channel
/// @param moreBinds additional addresses on which the Raft port listens
/// @param electionTimeoutMin the shortest silence of the leader after which a follower campaigns
/// @param electionTimeoutMax the longest such silence
/// @param segmentSizeBytes the size at which a log segment is closed
/// @param logRetainedEntries the number of entries kept in the log although a snapshot covers them,
///     so that a follower needs no snapshot after a short absence
/// @param syncPause the delay between a write and the log's fsync if no acknowledgement waits for
///     that fsync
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
    /// The `syncPause` that a node uses in production.
    public static final Duration SYNC_PAUSE = Duration.ofMillis(100);

    public RatisSettings {
        moreBinds = List.copyOf(moreBinds);
    }
}
