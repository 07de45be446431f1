package io.lattice.raft;

import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.ratis.RatisSettings;
import io.lattice.raft.write.WriteSettings;
import org.jspecify.annotations.Nullable;

/// All that the Raft edge needs to know of the configuration, for all groups.
///
/// @param tls null for plain text
public record RaftSettings(
        NodeSettings node, RatisSettings ratis, WriteSettings writes, @Nullable PeerTls tls) {}
