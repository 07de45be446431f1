package io.lattice.raft;

import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.ratis.RatisSettings;
import io.lattice.raft.write.WriteSettings;
import org.jspecify.annotations.Nullable;

/// The configuration of the consensus layer that all Raft groups of this process share.
///
/// @param tls the TLS settings for peers, or null for plain text
public record RaftSettings(
        NodeSettings node, RatisSettings ratis, WriteSettings writes, @Nullable PeerTls tls) {}
