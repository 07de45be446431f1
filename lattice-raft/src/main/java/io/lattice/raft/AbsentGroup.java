package io.lattice.raft;

import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.RaftIdentity;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Handles requests from other nodes for a Raft group that this node is not a member of, or has not
/// opened yet. It responds to probes (status queries from other nodes) with this node's identity
/// and with what it knows about the founding (bootstrap) of the group. The other nodes use that to
/// decide whether to found the group or to join it. Every other request gets a refusal or an empty
/// response.
///
/// @param group the group's id, or null if the request named none
/// @param foundingVoters supplies the voters with which this node would found the group; empty if
///     it would not found it
/// @param addressOf returns the Raft address that this node has for a voter, or null if it has none
/// @param restored identifies the restored state from which the group starts, or has started, on
///     this node; empty if there is none
record AbsentGroup(
        NodeSettings settings,
        RaftIdentity identity,
        @Nullable UUID group,
        Supplier<List<String>> foundingVoters,
        Function<String, @Nullable String> addressOf,
        String restored)
        implements ClosedGroup {
    /// See `ProbeReply.membership_version`.
    private static final int MEMBERSHIP_VERSION = 1;

    @Override
    public ProbeReply probe() {
        ProbeReply.Builder reply =
                ProbeReply.newBuilder()
                        .setRaftId(identity.raftId())
                        .setClusterId(settings.clusterId().toString())
                        .setCluster(settings.cluster())
                        .setMembershipVersion(MEMBERSHIP_VERSION);
        if (group == null) {
            return reply.build();
        }
        List<String> founders = identity.founders().of(group);
        List<String> voters = foundingVoters.get();
        // A log without founders belongs to a group that this node joined. A node that founds a
        // group records the founders before it creates the log.
        return reply.setFormed(!founders.isEmpty() || identity.founders().isLogMade(group))
                .addAllFounders(founders)
                .addAllVoters(voters)
                .addAllVoterAddresses(
                        voters.stream()
                                .map(voter ->
                                        Objects.requireNonNullElse(addressOf.apply(voter), ""))
                                .toList())
                .setRestored(restored)
                .setPublicId(identity.founders().publicId(group))
                .setLogId(identity.founders().logId(group))
                .build();
    }
}
