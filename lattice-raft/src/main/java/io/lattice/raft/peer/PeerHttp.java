package io.lattice.raft.peer;

import io.lattice.raft.connections.JsonPage;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Responds to one HTTP/1 request on the Raft port, and closes the connection. gRPC's handshake
/// timeout closes it if the caller is too slow. Confined to the connection's event loop.
final class PeerHttp extends SimpleChannelInboundHandler<HttpObject> {
    /// The `server` header, by which [PeerDiagnosis] tells this port from etcd's.
    static final String SERVER = "lattice-raft";

    private final PeerGuard guard;
    private final PeerRoutes routes;
    private final @Nullable SSLSession session;
    private boolean responded;

    /// Creates the handler of one connection.
    ///
    /// @param session null for plain text
    PeerHttp(PeerGuard guard, PeerRoutes routes, @Nullable SSLSession session) {
        this.guard = guard;
        this.routes = routes;
        this.session = session;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
        if (message instanceof HttpRequest request && !responded) {
            responded = true;
            ctx.writeAndFlush(respond(request, ctx.channel().remoteAddress()))
                    .addListener(ChannelFutureListener.CLOSE);
        }
    }

    private FullHttpResponse respond(HttpRequest request, @Nullable SocketAddress remote) {
        if (request.decoderResult().isFailure()) {
            return error(HttpResponseStatus.BAD_REQUEST, "400 Bad Request");
        }
        String path = new QueryStringDecoder(request.uri()).rawPath();
        Supplier<Optional<JsonPage>> source = routes.page(path);
        // An etcd that got status 403 for its Raft paths would take itself for removed, and stop.
        if (source == null) {
            return error(HttpResponseStatus.NOT_FOUND, "404 page not found");
        }
        String refusal = guard.callerRefusal(session, remote, path);
        if (refusal != null) {
            return error(HttpResponseStatus.FORBIDDEN, "lattice: " + refusal);
        }
        if (!request.method().equals(HttpMethod.GET)) {
            FullHttpResponse response =
                    error(HttpResponseStatus.METHOD_NOT_ALLOWED, "Method Not Allowed");
            response.headers().set(HttpHeaderNames.ALLOW, "GET");
            return response;
        }
        return source.get()
                .map(PeerHttp::ok)
                .orElseGet(() ->
                        error(
                                HttpResponseStatus.SERVICE_UNAVAILABLE,
                                "lattice: this node has no open store"));
    }

    private static FullHttpResponse ok(JsonPage page) {
        FullHttpResponse response =
                response(HttpResponseStatus.OK, "application/json", page.json());
        page.headers().forEach(response.headers()::set);
        return response;
    }

    private static FullHttpResponse error(HttpResponseStatus status, String text) {
        return response(status, "text/plain; charset=utf-8", text + "\n");
    }

    private static FullHttpResponse response(HttpResponseStatus status, String type, String body) {
        FullHttpResponse response =
                new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1,
                        status,
                        Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
        response.headers()
                .set(HttpHeaderNames.SERVER, SERVER)
                .set(HttpHeaderNames.CONNECTION, "close")
                .set(HttpHeaderNames.CONTENT_TYPE, type)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
