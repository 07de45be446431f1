package io.lattice.gateway.unary;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.internal.GrpcUtil;
import io.lattice.gateway.wire.PackedMessages;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The table of unary gRPC methods that may use the fast path, which serves calls directly from
/// HTTP/2 frames to avoid the overhead of grpc-java's transport. The client port registers only the
/// methods of the KV service. All connections of a port share it. Immutable.
public final class UnaryMethods {
    private static final AsciiString GRPC = AsciiString.cached(GrpcUtil.CONTENT_TYPE_GRPC);
    private static final AsciiString ENCODING = AsciiString.cached(GrpcUtil.MESSAGE_ENCODING);

    private final Map<AsciiString, ServerMethodDefinition<?, ?>> byPath = new HashMap<>();
    private final ServerStreamTracer.Factory tracers;
    private final int messageBytesMax;

    /// Indexes the unary methods of the given services.
    ///
    /// @param services the services to serve. They learn of a cancellation only through the call's
    ///     listener, not through the `Context`
    /// @param tracers creates a tracer for every call
    /// @param messageBytesMax the maximum size of an encoded request
    public UnaryMethods(
            List<ServerServiceDefinition> services,
            ServerStreamTracer.Factory tracers,
            int messageBytesMax) {
        GrpcInternals.resolve();
        this.tracers = tracers;
        this.messageBytesMax = messageBytesMax;
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
                if (descriptor.getType() == MethodDescriptor.MethodType.UNARY) {
                    byPath.put(AsciiString.of("/" + descriptor.getFullMethodName()), method);
                }
            }
        }
    }

    /// Returns the requested method. Returns null if the fast path does not serve it, or if the
    /// request has headers that gRPC must process itself.
    @Nullable ServerMethodDefinition<?, ?> find(Http2Headers head) {
        ServerMethodDefinition<?, ?> method =
                head.path() instanceof AsciiString path ? byPath.get(path) : null;
        return method != null
                        && HttpMethod.POST.asciiName().contentEquals(head.method())
                        && GRPC.contentEquals(head.get(HttpHeaderNames.CONTENT_TYPE))
                        && !head.contains(ENCODING)
                        && !head.contains(HttpHeaderNames.CONNECTION)
                        && !head.contains(HttpHeaderNames.HOST)
                ? method
                : null;
    }

    /// Returns whether a body is exactly one uncompressed message within the size limit.
    boolean isOneMessage(ByteBuf body) {
        int length = body.readableBytes() - PackedMessages.FRAME_HEADER_BYTES;
        return length >= 0
                && length <= messageBytesMax
                && body.getByte(body.readerIndex()) == 0
                && body.getInt(body.readerIndex() + 1) == length;
    }

    ServerStreamTracer newTracer(ServerMethodDefinition<?, ?> method, Metadata headers) {
        return tracers.newServerStreamTracer(
                method.getMethodDescriptor().getFullMethodName(), headers);
    }
}
