package io.lattice.raft;

import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.LoadReply;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.RaftIdentity;
import io.lattice.raft.peer.DataHasher;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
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
        implements PeerServer.Handler {
    /// See `ProbeReply.membership_version`.
    private static final int MEMBERSHIP_VERSION = 1;

    @Override
    public long term(String raftId) {
        return 0;
    }

    @Override
    public void committed(Committed told) {
        // This node has no open log in which the entry could be committed.
    }

    @Override
    public void readIndex(long ageNanos, Consumer<OptionalLong> callback) {
        callback.accept(OptionalLong.empty());
    }

    @Override
    public void forward(ForwardRequest request, Consumer<ForwardReply> callback) {
        callback.accept(Forwarded.reply(ForwardReply.Result.NOT_APPENDED));
    }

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
                .build();
    }

    @Override
    public void join(JoinRequest request, Consumer<JoinReply> callback) {
        callback.accept(
                JoinReply.newBuilder()
                        .setAccepted(false)
                        .setReason("the group isn't open on this node")
                        .build());
    }

    @Override
    public void leave(LeaveRequest request, Consumer<LeaveReply> callback) {
        callback.accept(LeaveReply.getDefaultInstance());
    }

    @Override
    public LoadReply load() {
        return LoadReply.getDefaultInstance();
    }

    @Override
    public void stored(long index, LongConsumer callback) {
        callback.accept(0);
    }

    @Override
    public void hash(HashRequest request, Consumer<HashReply> callback) {
        callback.accept(DataHasher.UNKNOWN);
    }

    @Override
    public void renew(RenewRequest request, Consumer<RenewReply> callback) {
        callback.accept(LeaseRenewer.UNDECIDED);
    }
}
