package io.lattice.cli.client;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.cp.client.Channels;
import io.netty.handler.ssl.SslContext;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// How a command's connections behave. A null value stands for the default.
///
/// @param dialTimeout how long the first connection may take
/// @param commandTimeout how long one request may take, with its retries
/// @param serverName the name to ask for in the TLS handshake, instead of the endpoint's host
/// @param verifies whether the server's certificate is checked
/// @param wantsTls whether an endpoint without a scheme uses TLS, even without certificates
public record Transport(
        @Nullable Duration dialTimeout,
        @Nullable Duration commandTimeout,
        @Nullable Duration keepAliveTime,
        @Nullable Duration keepAliveTimeout,
        @Nullable String serverName,
        boolean verifies,
        boolean wantsTls) {
    public static final Transport DEFAULT =
            new Transport(null, null, null, null, null, true, false);

    ManagedChannel open(URI endpoint, @Nullable SslContext tls) {
        NettyChannelBuilder builder =
                Channels.builder(endpoint, tls).maxInboundMessageSize(Integer.MAX_VALUE);
        if (keepAliveTime != null) {
            builder.keepAliveTime(keepAliveTime.toNanos(), TimeUnit.NANOSECONDS);
        }
        if (keepAliveTimeout != null) {
            builder.keepAliveTimeout(keepAliveTimeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        if (serverName != null) {
            builder.overrideAuthority(serverName);
        }
        return builder.build();
    }
}
