package io.lattice.raft.ratis;

import io.lattice.raft.peer.StoredVotes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceBlockingStub;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.util.ProtoUtils;

/// Sends the election requests of a Ratis server over [PeerChannels], and leaves the port to Ratis.
///
/// A candidate's vote for itself is made durable before the candidate requests other votes. A
/// candidate that lost that vote in a crash could vote for another node in the same term, which
/// could then have two leaders. Thread-safe.
///
/// @param port Ratis' own RPC services, which learn of no peer and so open no connection
/// @param mayStand whether this node may ask for votes in a group
record DurableVoteRpc(
        GrpcServices port,
        StoredVotes votes,
        ElectionGuard elections,
        Predicate<RaftGroupId> mayStand,
        PeerChannels channels)
        implements GrpcServices {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        RaftRpcRequestProto ballot = request.getServerRequest();
        RaftGroupId group = ProtoUtils.toRaftGroupId(ballot.getRaftGroupId());
        RequestVoteReplyProto refusal =
                mayStand.test(group) ? elections.refusal(request) : ElectionGuard.rejection(ballot);
        if (refusal != null) {
            return refusal;
        }
        votes.sync(group.getUuid());
        channels.tryNow(RaftPeerId.valueOf(ballot.getReplyId()));
        return recipient(ballot).requestVote(request);
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(
            StartLeaderElectionRequestProto request) throws IOException {
        return recipient(request.getServerRequest()).startLeaderElection(request);
    }

    private RaftServerProtocolServiceBlockingStub recipient(RaftRpcRequestProto request)
            throws IOException {
        return RaftServerProtocolServiceGrpc.newBlockingStub(
                        channels.to(RaftPeerId.valueOf(request.getReplyId())).data())
                .withDeadlineAfter(TIMEOUT);
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
            throws IOException {
        return port.appendEntries(request);
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
            throws IOException {
        return port.installSnapshot(request);
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        channels.heard(peers);
    }

    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {
        if (reconnect) {
            channels.connectAnew(peer);
        }
    }

    @Override
    public void notifyNotLeader(RaftGroupId group) {
        port.notifyNotLeader(group);
    }

    @Override
    public RpcType getRpcType() {
        return port.getRpcType();
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return port.getInetSocketAddress();
    }

    @Override
    public void start() throws IOException {
        port.start();
    }

    @Override
    public void close() throws IOException {
        try (channels) {
            port.close();
        }
    }
}
