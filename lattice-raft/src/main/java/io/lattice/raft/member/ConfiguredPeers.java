package io.lattice.raft.member;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.RaftId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The nodes that are configured as members of a Raft group, including this node, with lookup by
/// node id. They come from the node's configuration or from the manifest (the control plane's
/// description of the cluster).
record ConfiguredPeers(List<PeerAddress> peers) {
    private static final Logger LOG = LoggerFactory.getLogger(ConfiguredPeers.class);

    /// Returns the voters and the listeners (non-voting members) of a group.
    static ConfiguredPeers of(GroupSettings group) {
        return new ConfiguredPeers(group.members());
    }

    Optional<PeerAddress> address(String nodeId) {
        return peers.stream().filter(p -> p.nodeId().equals(nodeId)).findFirst();
    }

    /// Returns a Ratis peer with the given Raft identity and address.
    static RaftPeer peer(String raftId, PeerAddress address) {
        return RaftPeer.newBuilder().setId(raftId).setAddress(address.hostPort()).build();
    }

    /// Returns a Ratis group whose members are the founders, the initial voters of its log. Later
    /// configuration entries in the log take precedence. If a founder is no longer configured, the
    /// returned group has no members, and the log must supply all of them.
    RaftGroup group(RaftGroupId id, List<String> founders) {
        List<RaftPeer> members = new ArrayList<>();
        for (String founder : founders) {
            Optional<PeerAddress> address = address(RaftId.parse(founder).node());
            if (address.isEmpty()) {
                LOG.warn(
                        "{} is one of the group's initial members {}, but is no longer configured. The members are taken from the Raft log instead."
                                + " No action is needed if that member was removed on purpose.",
                        founder,
                        founders);
                return RaftGroup.valueOf(id);
            }
            members.add(peer(founder, address.get()));
        }
        return RaftGroup.valueOf(id, members);
    }
}
