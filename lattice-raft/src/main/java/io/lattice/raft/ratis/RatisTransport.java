package io.lattice.raft.ratis;

import io.lattice.raft.peer.StoredVotes;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.LatticeStateMachine;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.ProtoUtils;

/// Customizes Ratis' gRPC transport in three ways. Log appenders push commit notifications to
/// followers, incoming appends run one at a time in each group, and a candidate makes its own vote
/// durable before it requests other votes.
///
/// @param appenders returns the log appenders of a group
/// @param channels the connections to the peers, which are closed with the server
/// @param votes makes this node's votes durable
/// @param elections rejects votes that this node must not grant or request
/// @param mayStand whether this node may stand for election in a group
/// @param machines returns the state machine of a group
/// @param forgottenAfter the timeout after which an append counts as dropped ([SerializedAppends])
/// @param stored is called when more of a group's log is on disk
/// @param diverged is called when a leader contradicts a group's log
record RatisTransport(
        Function<RaftGroupId, LogAppenders> appenders,
        PeerChannels channels,
        StoredVotes votes,
        ElectionGuard elections,
        Predicate<RaftGroupId> mayStand,
        Function<RaftGroupId, LatticeStateMachine> machines,
        Duration forgottenAfter,
        BiConsumer<RaftGroupId, LogPosition> stored,
        BiConsumer<RaftGroupId, String> diverged) {
    private static final String PARAMETER = "lattice.transport";

    /// Passes this transport to the factory that Ratis creates through [Type].
    void register(Parameters parameters) {
        parameters.put(PARAMETER, this, RatisTransport.class);
    }

    /// Lets the repair of a damaged store use the response to a leader's request.
    private AppendEntriesReplyProto respond(
            AppendEntriesRequestProto request, AppendEntriesReplyProto response) {
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        return machines.apply(group).repair().respond(response);
    }

    /// The RPC type that selects this transport. Ratis loads it by its class name.
    public static final class Type implements RpcType {
        /// Creates the type. Ratis calls this constructor by reflection.
        public Type() {}

        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return new Factory(parameters, parameters.get(PARAMETER, RatisTransport.class));
        }
    }

    private static final class Factory extends GrpcFactory {
        private final RatisTransport transport;

        Factory(Parameters parameters, RatisTransport transport) {
            super(parameters);
            this.transport = transport;
        }

        @Override
        public SupportedRpcType getRpcType() {
            return SupportedRpcType.GRPC;
        }

        @Override
        public LogAppender newLogAppender(
                RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            return transport
                    .appenders
                    .apply(server.getGroup().getGroupId())
                    .add(server, state, follower);
        }

        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            return new DurableVoteRpc(
                    super.newRaftServerRpc(
                            SerializedAppends.before(
                                    server,
                                    transport.elections,
                                    group -> transport.machines.apply(group).isInstalling(),
                                    transport::respond,
                                    transport.forgottenAfter,
                                    transport.stored,
                                    group -> transport.machines.apply(group).beforeLogWrite(),
                                    group -> transport.votes.sync(group.getUuid()),
                                    new DivergenceCheck(
                                            server,
                                            group -> transport.machines.apply(group).history(),
                                            transport.diverged))),
                    transport.votes,
                    transport.elections,
                    transport.mayStand,
                    transport.channels);
        }
    }
}
