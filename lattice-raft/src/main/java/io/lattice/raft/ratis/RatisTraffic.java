package io.lattice.raft.ratis;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.InternalConfigurator;
import io.grpc.InternalConfiguratorRegistry;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.lattice.raft.peer.PeerTraffic;
import java.util.List;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;

/// A gRPC client interceptor that records the traffic of Ratis' calls in [PeerTraffic]. Ratis has
/// no setting for an interceptor, so this one is installed on every channel of the process and
/// ignores other services. Thread-safe.
final class RatisTraffic implements ClientInterceptor {
    private static boolean installed; // guarded by the class

    private RatisTraffic() {}

    /// Counts on all channels that are created from now on. gRPC can be configured only once.
    static synchronized void install() {
        if (installed) {
            return;
        }
        InternalConfiguratorRegistry.setConfigurators(
                List.of(
                        new InternalConfigurator() {
                            @Override
                            public void configureChannelBuilder(ManagedChannelBuilder<?> builder) {
                                builder.intercept(new RatisTraffic());
                            }
                        }));
        installed = true;
    }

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
