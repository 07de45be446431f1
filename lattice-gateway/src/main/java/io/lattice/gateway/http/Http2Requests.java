package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.wire.PromptResets;
import io.lattice.gateway.wire.StreamControl;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.time.Duration;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An HTTP/2 frame listener that separates gRPC calls from other requests on one connection. As in
/// etcd, a request without gRPC's content type goes to the HTTP endpoints, and a connection may
/// carry both kinds.
///
/// gRPC still manages the connection itself (header sizes, streams, resets, floods, pings, idleness
/// and shutdown), so its limits apply to all streams. Confined to the connection's event loop.
final class Http2Requests extends Http2FrameListenerDecorator {
    private static final Logger LOG = LoggerFactory.getLogger(Http2Requests.class);
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString TENANT = AsciiString.cached(TenantAdmission.TENANT.name());
    private static final Status TOO_SLOW =
            Status.DEADLINE_EXCEEDED.withDescription("lattice: request body timed out");

    private static final Duration BACKLOG_PAUSE = Duration.ofMillis(200);

    private final ClientPort.Connections port;
    private final Http2ConnectionHandler http2;
    private final @Nullable SSLSession session;
    private final boolean servesGrpc;

    /// The open non-gRPC requests, by stream ID.
    private final IntObjectMap<Http2Request> open = new IntObjectHashMap<>(4);

    /// The gRPC calls whose clients are still sending, and all streams of requests.
    private final IntObjectMap<GrpcRequest> arriving = new IntObjectHashMap<>(4);

    private @Nullable Attributes attributes;

    /// The context of the stream whose call gRPC is currently starting, or null.
    private @Nullable ChannelHandlerContext beginningContext;

    private int beginningStream;

    private Http2Requests(
            ClientPort.Connections port,
            Http2ConnectionHandler http2,
            Http2FrameListener grpc,
            @Nullable SSLSession session,
            boolean servesGrpc) {
        super(grpc);
        this.servesGrpc = servesGrpc;
        this.port = port;
        this.http2 = http2;
        this.session = session;
    }

    /// Installs the listener in front of gRPC's, on a connection that has not started.
    ///
    /// @param servesGrpc false to treat gRPC calls as HTTP requests, whose paths are unknown
    static Http2Requests install(
            ClientPort.Connections port,
            Http2ConnectionHandler http2,
            @Nullable SSLSession session,
            boolean servesGrpc) {
        Http2Requests requests =
                new Http2Requests(
                        port, http2, http2.decoder().frameListener(), session, servesGrpc);
        http2.decoder().frameListener(requests);
        http2.connection().addListener(requests.new Closings());
        return requests;
    }

    ClientPort.Connections port() {
        return port;
    }

    Http2ConnectionHandler http2() {
        return http2;
    }

    /// Returns the connection's attributes. The transport filters compute them at the first
    /// request.
    Attributes attributes(ChannelHandlerContext ctx) {
        Attributes known = attributes;
        if (known == null) {
            Attributes settled = port.ready(GrpcTransport.attributes(ctx.channel(), session));
            ctx.channel().closeFuture().addListener(closed -> port.terminated(settled));
            attributes = settled;
            known = settled;
        }
        return known;
    }

    /// Returns the memory that the headers of a starting stream have to claim.
    long countedBytes(Http2Headers head) {
        return HeadSize.counted(HeadSize.of(head), http2.connection().numActiveStreams());
    }

    /// Handles a SETTINGS frame, which is the first frame of a connection.
    @Override
    public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
            throws Http2Exception {
        PromptResets.install(http2);
        super.onSettingsRead(ctx, settings);
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endStream)
            throws Http2Exception {
        Http2Request begun = open.isEmpty() ? null : open.get(streamId);
        if (begun != null) {
            // Trailers.
            if (endStream) {
                begun.bodyEnd();
            }
            return;
        }
        CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        if (servesGrpc
                && type != null
                && AsciiString.regionMatches(type, true, 0, GRPC, 0, GRPC.length())) {
            if (!endStream && !admit(ctx, streamId, headers)) {
                return;
            }
            beginningContext = ctx;
            beginningStream = streamId;
            super.onHeadersRead(
                    ctx,
                    streamId,
                    headers,
                    streamDependency,
                    weight,
                    exclusive,
                    padding,
                    endStream);
            beginningContext = null;
            return;
        }
        Http2Stream stream = http2.connection().stream(streamId);
        if (stream == null || headers.method() == null || headers.path() == null) {
            reset(ctx, streamId);
            return;
        }
        Http2Request request;
        try {
            request = new Http2Request(this, ctx, stream, headers);
        } catch (IllegalArgumentException e) {
            LOG.debug("rejected an invalid HTTP/2 request from {}", ctx.channel(), e);
            reset(ctx, streamId);
            return;
        }
        open.put(streamId, request);
        request.begin(endStream);
    }

    /// Returns the stream control of the call that is currently starting, for use by its service.
    StreamControl controlOfCall() {
        ChannelHandlerContext ctx = beginningContext;
        if (ctx == null) {
            throw new IllegalStateException("no call is beginning");
        }
        return new CallControl(http2, ctx, beginningStream);
    }

    /// The [StreamControl] of an HTTP/2 stream that grpc-java serves.
    record CallControl(Http2ConnectionHandler http2, ChannelHandlerContext ctx, int stream)
            implements StreamControl {
        @Override
        public void flush() {
            GrpcTransport.flush(http2);
        }

        @Override
        public void reset(boolean again) {
            Http2Error error = StreamControl.error(again);
            ctx.executor()
                    .execute(() -> {
                        if (http2.connection().stream(stream) != null) {
                            PromptResets.reset(http2, ctx, stream, error);
                            http2.flush(ctx);
                        }
                    });
        }
    }

    private void reset(ChannelHandlerContext ctx, int streamId) {
        PromptResets.reset(http2, ctx, streamId, Http2Error.PROTOCOL_ERROR);
    }

    @Override
    public int onDataRead(
            ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        Http2Request request = open.isEmpty() ? null : open.get(streamId);
        if (request != null) {
            return padding + request.data(data, endOfStream);
        }
        GrpcRequest call = arriving.get(streamId);
        if (call == null && http2.connection().stream(streamId) == null) {
            // The fast path has passed on the headers with this frame, and they were refused.
            return padding + data.readableBytes();
        }
        if (call == null || (endOfStream && !call.isStreaming())) {
            arrived(streamId);
            return super.onDataRead(ctx, streamId, data, padding, endOfStream);
        }
        call.add(data);
        if (endOfStream) {
            call.endStream();
        }
        Status full = call.claim();
        if (full != null) {
            refuse(ctx, streamId, full);
            return padding + data.readableBytes();
        }
        if (call.needsDeadline()) {
            call.deadline()
                    .set(
                            ctx.channel().eventLoop(),
                            port.limits().body(),
                            () -> refuse(ctx, streamId, TOO_SLOW));
        }
        // gRPC may keep the frame, and a small one must not keep the buffer that it was read into.
        ByteBuf copy = ctx.alloc().directBuffer(data.readableBytes()).writeBytes(data);
        int consumed;
        try {
            consumed = super.onDataRead(ctx, streamId, copy, padding, endOfStream);
        } finally {
            copy.release();
        }
        if (call.isStreaming()) {
            countBacklog(ctx, streamId);
        }
        return consumed;
    }

    /// Claims memory for the requests of a stream that its service has not read, or ends the stream.
    /// gRPC does not report when the service reads on, so a backlog is counted again until it is gone.
    private void countBacklog(ChannelHandlerContext ctx, int streamId) {
        GrpcRequest call = arriving.get(streamId);
        Http2Stream stream = http2.connection().stream(streamId);
        if (call == null || stream == null) {
            return;
        }
        boolean counts = call.setBacklog(http2.decoder().flowController().unconsumedBytes(stream));
        Status full = call.claim();
        if (full != null) {
            refuse(ctx, streamId, full);
        } else if (counts && !call.deadline().isSet()) {
            call.deadline()
                    .set(
                            ctx.channel().eventLoop(),
                            BACKLOG_PAUSE,
                            () -> {
                                call.deadline().clear();
                                countBacklog(ctx, streamId);
                            });
        }
    }

    /// Claims memory for the headers of a gRPC call, or refuses the call and returns false.
    private boolean admit(ChannelHandlerContext ctx, int streamId, Http2Headers head) {
        CharSequence named = head.get(TENANT);
        GrpcRequest call =
                new GrpcRequest(
                        RequestMemory.claim(
                                attributes(ctx), named == null ? null : named.toString()),
                        countedBytes(head),
                        port.isClientStream(head.path()));
        arrived(streamId);
        arriving.put(streamId, call);
        Status full = call.claim();
        if (full != null) {
            refuse(ctx, streamId, full);
        }
        return full == null;
    }

    private void arrived(int streamId) {
        GrpcRequest call = arriving.isEmpty() ? null : arriving.remove(streamId);
        if (call != null) {
            call.close();
        }
    }

    /// Ends a gRPC call and closes its stream at once, which frees the memory that gRPC holds for
    /// it.
    ///
    /// @param status the status to send; its description must be ASCII without a percent sign
    private void refuse(ChannelHandlerContext ctx, int streamId, Status status) {
        Http2Stream stream = http2.connection().stream(streamId);
        Http2Error error = Http2Error.ENHANCE_YOUR_CALM;
        if (stream != null && !stream.isHeadersSent()) {
            Http2Headers trailers =
                    new DefaultHttp2Headers()
                            .status(HttpResponseStatus.OK.codeAsText())
                            .set(HttpHeaderNames.CONTENT_TYPE, GRPC)
                            .setInt("grpc-status", status.getCode().value())
                            .set("grpc-message", String.valueOf(status.getDescription()));
            var _ =
                    http2.encoder()
                            .writeHeaders(ctx, streamId, trailers, 0, true, ctx.newPromise());
            error = Http2Error.NO_ERROR;
        }
        try {
            // gRPC ends a call when its client resets it, and does not notice our own reset.
            super.onRstStreamRead(ctx, streamId, Http2Error.CANCEL.code());
        } catch (Http2Exception e) {
            http2.onError(ctx, false, e);
        }
        PromptResets.reset(http2, ctx, streamId, error);
        http2.flush(ctx);
    }

    private final class Closings extends Http2ConnectionAdapter {
        @Override
        public void onStreamClosed(Http2Stream stream) {
            arrived(stream.id());
            Http2Request closed = open.isEmpty() ? null : open.remove(stream.id());
            if (closed != null) {
                closed.closed();
            }
        }
    }
}
