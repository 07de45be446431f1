package org.apache.ratis.grpc.server;

import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.function.Function;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Lets the caller choose the TLS context for each peer. Ratis 3.3.0 builds one context for all
/// peers and gives no access to it, so a cluster could not move to TLS one node at a time.
@NullMarked
public final class PeerDialing {
    private PeerDialing() {}

    /// Changes how a server connects to its peers. Call it before the server has any peers.
    ///
    /// @param tls returns the TLS context for a peer's address, or null for plain text; called for
    ///     each client that is created
    public static void install(
            GrpcServicesImpl services,
            RaftProperties properties,
            Function<String, @Nullable SslContext> tls) {
        CheckedFunction<RaftPeer, GrpcServerProtocolClient, IOException> connect =
                peer ->
                        new GrpcServerProtocolClient(
                                peer,
                                GrpcConfigKeys.Server.stubPoolSize(properties),
                                GrpcConfigKeys.flowControlWindow(properties, _ -> {}).getSizeInt(),
                                RaftServerConfigKeys.Rpc.requestTimeout(properties),
                                tls.apply(peer.getAddress()),
                                GrpcConfigKeys.Server.heartbeatChannel(properties),
                                null);
        try {
            Field factory = PeerProxyMap.class.getDeclaredField("createProxy");
            if (factory.getType() != CheckedFunction.class) {
                throw new NoSuchFieldException(factory + " is no CheckedFunction");
            }
            factory.setAccessible(true);
            factory.set(services.getProxies(), connect);
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }
}
