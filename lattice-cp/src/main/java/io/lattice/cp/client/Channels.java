package io.lattice.cp.client;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Creates gRPC channels to the endpoints of an etcd or Lattice cluster.
public final class Channels {
    /// etcd cuts off clients that ping more often than every 5 s.
    private static final long PING_SECONDS = 10;

    private static final long PONG_SECONDS = 5;

    private Channels() {}

    /// Creates one channel per endpoint. Each channel connects on first use.
    ///
    /// @param endpoints `http` or `https` URLs with a port
    /// @param tls the context for `https` endpoints, or null if there are none
    /// @param answerBytesMax the maximum size of a response
    public static List<ManagedChannel> to(
            List<URI> endpoints, @Nullable SslContext tls, int answerBytesMax) {
        return endpoints.stream()
                .map(endpoint ->
                        builder(endpoint, tls).maxInboundMessageSize(answerBytesMax).build())
                .toList();
    }

    /// Returns the builder of the channel to one endpoint.
    public static NettyChannelBuilder builder(URI endpoint, @Nullable SslContext tls) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(endpoint.getRawAuthority())
                        .proxyDetector(_ -> null)
                        .disableRetry()
                        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                        .keepAliveTimeout(PONG_SECONDS, TimeUnit.SECONDS);
        if (!"https".equals(endpoint.getScheme())) {
            builder.usePlaintext();
        } else if (tls != null) {
            builder.sslContext(tls);
        } else {
            throw new IllegalArgumentException(
                    "the endpoint " + endpoint + " uses https, but no certificates are configured");
        }
        return builder;
    }

    /// Builds the TLS context for connections to the control plane.
    static SslContext context(ClientTls tls) throws ControlPlaneException {
        try {
            return GrpcSslContexts.configure(
                            SslContextBuilder.forClient()
                                    .keyManager(tls.keys())
                                    .trustManager(tls.trust()),
                            // The other providers copy the keys once, but the keys may be rotated.
                            SslProvider.JDK)
                    .protocols("TLSv1.2", "TLSv1.3")
                    .build();
        } catch (SSLException e) {
            throw new ControlPlaneException(
                    "cannot use the certificates for the control plane: " + e.getMessage(), e);
        }
    }
}
