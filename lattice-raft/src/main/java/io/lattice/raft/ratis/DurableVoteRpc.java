package io.lattice.raft.ratis;

import io.lattice.raft.peer.StoredVotes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// A proxy for the outgoing RPCs of a Ratis server that makes a candidate's vote for itself durable
/// before the candidate requests other votes. A candidate that lost that vote in a crash could vote
/// for another node in the same term, which could then have two leaders.
///
/// The proxy also keeps connections pointed at the peers' current addresses, and lets a candidate
/// skip the reconnect backoff.
///
/// @param services Ratis' own RPC services, which the proxy wraps
record DurableVoteRpc(
        GrpcServicesImpl services,
        StoredVotes votes,
        ElectionGuard elections,
        PeerChannels channels)
        implements InvocationHandler {
    static GrpcServices before(GrpcServices ratis, StoredVotes votes, ElectionGuard elections) {
        GrpcServicesImpl services = (GrpcServicesImpl) ratis;
        return (GrpcServices)
                Proxy.newProxyInstance(
                        GrpcServices.class.getClassLoader(),
                        new Class<?>[] {GrpcServices.class},
                        new DurableVoteRpc(
                                services,
                                votes,
                                elections,
                                new PeerChannels(services::getProxies)));
    }

    /// Returns Ratis' own services behind the proxy, which the log appenders need.
    static GrpcServicesImpl behind(RaftServerRpc rpc) {
        return of(rpc).services;
    }

    static DurableVoteRpc of(RaftServerRpc rpc) {
        return (DurableVoteRpc) Proxy.getInvocationHandler(rpc);
    }

    @Override
    @SuppressWarnings("unchecked") // the method takes peers
    public @Nullable Object invoke(
            Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        if (arguments != null
                && arguments.length == 1
                && arguments[0] instanceof RequestVoteRequestProto request) {
            RequestVoteReplyProto refusal = elections.refusal(request);
            if (refusal != null) {
                return refusal;
            }
            RaftRpcRequestProto ballot = request.getServerRequest();
            votes.sync(ProtoUtils.toRaftGroupId(ballot.getRaftGroupId()).getUuid());
            channels.tryNow(RaftPeerId.valueOf(ballot.getReplyId()));
        }
        Object answer = ask(method, arguments);
        if (arguments != null
                && method.getName().equals("addRaftPeers")
                && arguments[0] instanceof Collection<?> peers) {
            channels.heard((Collection<RaftPeer>) peers);
        }
        return answer;
    }

    private @Nullable Object ask(Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(services, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
