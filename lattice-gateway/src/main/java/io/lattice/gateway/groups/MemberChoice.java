package io.lattice.gateway.groups;

import io.grpc.Channel;
import io.grpc.Status;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.NodeChannels;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Chooses the node through which this node reaches a Raft group. It prefers the last known leader,
/// which saves a hop, and it chooses only voters to which a connection is open. A call that finds no
/// member has therefore certainly not been sent. Thread-safe; never blocks.
public final class MemberChoice {
    private final String self;
    private final ManifestSource manifests;
    private final NodeChannels channels;

    /// The node to try first, by group.
    private final Map<String, String> preferred = new ConcurrentHashMap<>();

    /// A member of a group, and the open connection to it.
    public record Member(String group, String nodeId, Channel channel) {}

    /// Creates the choice of the node with the id `self`.
    public MemberChoice(String self, ManifestSource manifests, NodeChannels channels) {
        this.self = self;
        this.manifests = manifests;
        this.channels = channels;
    }

    /// Returns another node that is a voter of the group, or null if none is connected yet.
    public @Nullable Member choose(String group) {
        List<Manifest.Replica> voters = voters(group);
        int first = Math.max(0, indexOf(voters, preferred.get(group)));
        for (int i = 0; i < voters.size(); i++) {
            Manifest.Replica voter = voters.get((first + i) % voters.size());
            Channel channel =
                    voter.nodeId().equals(self) ? null : channels.connected(voter.raftAddress());
            if (channel != null) {
                return new Member(group, voter.nodeId(), channel);
            }
        }
        return null;
    }

    /// Returns a given member of a group, or null if it is not connected yet.
    public @Nullable Member connected(String group, GroupHandle.Member member) {
        Channel channel = channels.connected(member.address());
        return channel == null ? null : new Member(group, member.nodeId(), channel);
    }

    /// Prefers the node that a member has named as its group's leader.
    public void noteLeader(String group, String nodeId) {
        if (!nodeId.isEmpty() && !nodeId.equals(preferred.get(group))) {
            preferred.put(group, nodeId);
        }
    }

    /// Prefers the next member after one that has failed a call.
    public void avoid(Member member) {
        List<Manifest.Replica> voters = voters(member.group);
        if (!voters.isEmpty()) {
            int next = (indexOf(voters, member.nodeId) + 1) % voters.size();
            preferred.put(member.group, voters.get(next).nodeId());
        }
    }

    /// Returns whether a status of the Raft port means that the node has not taken the call at all.
    /// It is starting, lacks the group, is of an older version or belongs to another cluster.
    public static boolean isUnserved(Status status) {
        return status.getCode() == Status.Code.UNIMPLEMENTED
                || status.getCode() == Status.Code.PERMISSION_DENIED;
    }

    /// Returns the channel to a node, or null if it is this node.
    @Nullable Channel channelTo(Manifest.Replica node) {
        return node.nodeId().equals(self) ? null : channels.to(node.raftAddress());
    }

    private List<Manifest.Replica> voters(String group) {
        Manifest.Group members = manifests.current().groups().get(group);
        return members == null ? List.of() : members.voters();
    }

    private static int indexOf(List<Manifest.Replica> voters, @Nullable String nodeId) {
        for (int i = 0; i < voters.size(); i++) {
            if (voters.get(i).nodeId().equals(nodeId)) {
                return i;
            }
        }
        return -1;
    }
}
