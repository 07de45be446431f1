package io.lattice.gateway.unary;

import com.google.common.base.Throwables;
import io.grpc.Attributes;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.internal.KeepAliveEnforcer;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Headers;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;

/// Gives the fast path for unary calls reflective access to private members of grpc-netty.
/// `UnaryCallsTest` fails if another version of grpc-netty behaves differently.
final class GrpcInternals {
    private static final MethodHandle METADATA;
    private static final MethodHandle HEADERS;
    private static final MethodHandle TRAILERS;
    private static final VarHandle ATTRIBUTES;
    private static final VarHandle PINGS;

    static {
        try {
            Class<?> utils = Class.forName("io.grpc.netty.Utils");
            Class<?> handler = Class.forName("io.grpc.netty.NettyServerHandler");
            MethodHandles.Lookup grpc =
                    MethodHandles.privateLookupIn(handler, MethodHandles.lookup());
            METADATA =
                    grpc.findStatic(
                            utils,
                            "convertHeaders",
                            MethodType.methodType(Metadata.class, Http2Headers.class));
            HEADERS =
                    grpc.findStatic(
                            utils,
                            "convertServerHeaders",
                            MethodType.methodType(Http2Headers.class, Metadata.class));
            TRAILERS =
                    grpc.findStatic(
                            utils,
                            "convertTrailers",
                            MethodType.methodType(
                                    Http2Headers.class, Metadata.class, boolean.class));
            ATTRIBUTES = grpc.findVarHandle(handler, "attributes", Attributes.class);
            PINGS = grpc.findVarHandle(handler, "keepAliveEnforcer", KeepAliveEnforcer.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("another version of grpc-netty", e);
        }
    }

    private GrpcInternals() {}

    /// Runs the static initializer, so that startup fails if grpc-netty lacks a required member.
    static void resolve() {}

    /// Returns the connection's attributes as set by the transport filters. They are available once
    /// the client's SETTINGS frame has arrived.
    static Attributes attributes(Http2ConnectionHandler grpc) {
        return (Attributes) ATTRIBUTES.get(grpc);
    }

    /// Returns gRPC's keepalive enforcer, which disconnects a client that pings too often while it
    /// is sent no data.
    static KeepAliveEnforcer pings(Http2ConnectionHandler grpc) {
        return (KeepAliveEnforcer) PINGS.get(grpc);
    }

    static Metadata metadata(Http2Headers request) {
        try {
            return (Metadata) METADATA.invokeExact(request);
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    static Http2Headers headers(Metadata response) {
        try {
            return (Http2Headers) HEADERS.invokeExact(response);
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    static Http2Headers trailers(Status status, Metadata trailers, boolean headersSent) {
        // Copy the trailers, because services pass the same instance to many calls.
        Metadata all = new Metadata();
        all.merge(trailers);
        all.discardAll(InternalStatus.CODE_KEY);
        all.discardAll(InternalStatus.MESSAGE_KEY);
        all.put(InternalStatus.CODE_KEY, status);
        if (status.getDescription() != null) {
            all.put(InternalStatus.MESSAGE_KEY, status.getDescription());
        }
        try {
            return (Http2Headers) TRAILERS.invokeExact(all, headersSent);
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    private static RuntimeException unchecked(Throwable thrown) {
        Throwables.throwIfUnchecked(thrown);
        return new IllegalStateException("these methods declare no exception", thrown);
    }
}
