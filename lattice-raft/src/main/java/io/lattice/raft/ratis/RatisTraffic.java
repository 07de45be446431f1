package io.lattice.raft.ratis;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.lattice.raft.peer.PeerTraffic;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;

/// A gRPC client interceptor that records the traffic of Ratis' calls in [PeerTraffic]. It
/// ignores the probes of [DeadConnections]. Thread-safe.
final class RatisTraffic implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return next.newCall(
                method,
                RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                        ? PeerTraffic.to(next.authority()).counted(options)
                        : options);
    }
}
