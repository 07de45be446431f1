package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.InternalChannelz;
import io.grpc.SecurityLevel;
import io.grpc.internal.GrpcAttributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.InternalWriteBufferingAndExceptionHandlerUtils;
import io.grpc.netty.NettyServerBuilder;
import io.lattice.gateway.wire.GoneClients;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.gateway.wire.StreamControl;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpScheme;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AsciiString;
import java.lang.reflect.Method;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Wraps the grpc-java internals that let the client port serve several protocols. They hand an
/// accepted connection to gRPC's HTTP/2 handler, or detach the connection from gRPC.
/// `ClientPortTest` fails if another version of grpc-java behaves differently.
final class GrpcTransport {
    private static final Method WRITE_QUEUE = internal(type("NettyServerHandler"), "getWriteQueue");
    private static final Method SCHEDULE_FLUSH =
            internal(WRITE_QUEUE.getReturnType(), "scheduleFlush");

    private GrpcTransport() {}

    /// Makes the gRPC server pass each accepted connection to a custom handler first.
    ///
    /// @param entrance creates that handler from the gRPC handler that [#toGrpc] needs later
    static void install(
            NettyServerBuilder builder,
            boolean secured,
            Function<GrpcHttp2ConnectionHandler, ChannelHandler> entrance) {
        builder.protocolNegotiator(
                new InternalProtocolNegotiator.ProtocolNegotiator() {
                    @Override
                    public AsciiString scheme() {
                        return secured ? HttpScheme.HTTPS.name() : HttpScheme.HTTP.name();
                    }

                    @Override
                    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
                        return entrance.apply(grpc);
                    }

                    @Override
                    public void close() {
                        // There is nothing to release.
                    }
                });
    }

    /// Replaces the initial handler with gRPC's HTTP/2 handler, which receives the bytes read so
    /// far.
    ///
    /// @param first a handler to insert before gRPC's, which sees all inbound bytes
    /// @param session the TLS session, or null for plaintext
    /// @param control supplies each call's stream control, see [StreamControl#OF_CALL]
    static void toGrpc(
            ChannelHandlerContext entrance,
            ChannelHandler first,
            GrpcHttp2ConnectionHandler grpc,
            @Nullable SSLSession session,
            Supplier<StreamControl> control) {
        Channel channel = entrance.channel();
        var event =
                InternalProtocolNegotiationEvent.withAttributes(
                        InternalProtocolNegotiationEvent.getDefault(),
                        attributes(channel, session).toBuilder()
                                .set(PackedMessages.POSSIBLE, true)
                                .set(GoneClients.CONNECTED, channel::isActive)
                                .set(StreamControl.OF_CALL, control)
                                .build());
        if (session != null) {
            event =
                    InternalProtocolNegotiationEvent.withSecurity(
                            event,
                            new InternalChannelz.Security(new InternalChannelz.Tls(session)));
        }
        entrance.pipeline()
                .addAfter(
                        entrance.name(),
                        null,
                        InternalProtocolNegotiators.grpcNegotiationHandler(grpc))
                .addAfter(entrance.name(), null, first);
        // Fire the event first: it installs the HTTP/2 handler, which must be in place before the
        // buffered bytes are passed on.
        entrance.fireUserEventTriggered(event);
        entrance.pipeline().remove(entrance.handler());
    }

    /// Flushes what the connection's calls have written. gRPC itself flushes a non-streaming
    /// response only when its call ends.
    static void flush(Http2ConnectionHandler grpc) {
        try {
            SCHEDULE_FLUSH.invoke(WRITE_QUEUE.invoke(grpc));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("gRPC's connection can't be flushed", e);
        }
    }

    private static Class<?> type(String name) {
        try {
            return Class.forName("io.grpc.netty." + name);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("another version of grpc-netty: no " + name, e);
        }
    }

    private static Method internal(Class<?> type, String name) {
        try {
            Method method = type.getDeclaredMethod(name);
            method.setAccessible(true);
            return method;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("another version of grpc-netty: no " + name, e);
        }
    }

    /// Permanently detaches a connection from gRPC's HTTP/2 handler. The gRPC server still tracks
    /// the connection: at shutdown it closes it and writes gRPC-internal commands to it.
    static void release(Channel channel) {
        InternalWriteBufferingAndExceptionHandlerUtils.writeBufferingAndRemove(channel);
    }

    /// Returns the connection attributes that services and interceptors can read, for any protocol.
    static Attributes attributes(Channel channel, @Nullable SSLSession session) {
        Attributes.Builder attributes =
                Attributes.newBuilder()
                        .set(ListeningSocket.SERVES, ListeningSocket.of(channel).serves())
                        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
                        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress())
                        .set(
                                GrpcAttributes.ATTR_SECURITY_LEVEL,
                                session == null
                                        ? SecurityLevel.NONE
                                        : SecurityLevel.PRIVACY_AND_INTEGRITY);
        if (session != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
        }
        return attributes.build();
    }
}
