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

/// Uses what grpc-java keeps internal: how a connection of its listener is handed to its HTTP/2, or taken
/// away from it. `ClientPortTest` fails if another version of grpc-java works differently.
final class GrpcTransport {
    private static final Method WRITE_QUEUE = internal(type("NettyServerHandler"), "getWriteQueue");
    private static final Method SCHEDULE_FLUSH =
            internal(WRITE_QUEUE.getReturnType(), "scheduleFlush");

    private GrpcTransport() {}

    /// Makes the listener give each new connection to a handler of ours first.
    ///
    /// @param entrance makes that handler, given what [#toGrpc] needs later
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
                        // Holds nothing.
                    }
                });
    }

    /// Ends the entrance: puts gRPC's HTTP/2 into its place, and what the entrance has read goes there.
    ///
    /// @param first stands before gRPC's HTTP/2, and sees all that it reads
    /// @param session of TLS; null for plain text
    /// @param control for the calls, see [StreamControl#OF_CALL]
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
        // Before what was read: the event puts the HTTP/2 handler in, which has to be there for it.
        entrance.fireUserEventTriggered(event);
        entrance.pipeline().remove(entrance.handler());
    }

    /// Has a connection send what its calls have written. gRPC does so for a response that isn't a stream only when its call ends.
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

    /// Takes a connection away from gRPC's HTTP/2 for good. Its listener still counts the connection as its own: at a
    /// shutdown it closes it, and it writes commands of a kind that only gRPC knows.
    static void release(Channel channel) {
        InternalWriteBufferingAndExceptionHandlerUtils.writeBufferingAndRemove(channel);
    }

    /// What services and interceptors may ask about a connection, whichever protocol it speaks.
    static Attributes attributes(Channel channel, @Nullable SSLSession session) {
        Attributes.Builder attributes =
                Attributes.newBuilder()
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
