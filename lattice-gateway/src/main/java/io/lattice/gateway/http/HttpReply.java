package io.lattice.gateway.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.LinkedHashMap;
import java.util.Map;

/// A complete, non-streaming HTTP response.
///
/// @param further headers in addition to the standard ones, keyed by lowercase name
public record HttpReply(
        HttpResponseStatus status,
        String contentType,
        Map<String, String> further,
        ByteString body) {
    static final String JSON = "application/json";
    static final String TEXT = "text/plain; charset=utf-8";

    static HttpReply text(HttpResponseStatus status, String text) {
        return of(status, TEXT, text);
    }

    static HttpReply json(HttpResponseStatus status, String json) {
        return of(status, JSON, json);
    }

    static HttpReply of(HttpResponseStatus status, String contentType, String text) {
        return new HttpReply(status, contentType, Map.of(), ByteString.copyFromUtf8(text));
    }

    /// Returns the response to a request that cannot be parsed.
    static HttpReply unreadable(Throwable cause) {
        return switch (cause) {
            case TooLongHttpLineException _ ->
                    text(HttpResponseStatus.REQUEST_URI_TOO_LONG, "URI Too Long\n");
            case TooLongHttpHeaderException _ ->
                    text(
                            HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                            "Request Header Fields Too Large\n");
            default -> text(HttpResponseStatus.BAD_REQUEST, "400 Bad Request\n");
        };
    }

    /// Returns the response of etcd's endpoints to any method other than GET.
    static HttpReply methodNotAllowed() {
        return new HttpReply(
                HttpResponseStatus.METHOD_NOT_ALLOWED,
                TEXT,
                Map.of("allow", "GET"),
                ByteString.copyFromUtf8("Method Not Allowed\n"));
    }

    /// Returns a 307 redirect, which makes the client repeat the request at another location.
    static HttpReply redirect(String location) {
        return new HttpReply(
                HttpResponseStatus.TEMPORARY_REDIRECT,
                TEXT,
                Map.of("location", location),
                ByteString.EMPTY);
    }

    /// Returns the headers of every response on the client port. Names are lowercase, as HTTP/2
    /// requires.
    static Map<String, String> headers(String contentType) {
        return Map.of("content-type", contentType, "x-content-type-options", "nosniff");
    }

    Map<String, String> headers() {
        Map<String, String> headers = new LinkedHashMap<>(headers(contentType));
        headers.put("content-length", Integer.toString(body.size()));
        headers.putAll(further);
        return headers;
    }

    FullHttpResponse inHttp1(HttpVersion version) {
        FullHttpResponse response =
                new DefaultFullHttpResponse(
                        version, status, Unpooled.wrappedBuffer(body.asReadOnlyByteBuffer()));
        headers().forEach(response.headers()::set);
        return response;
    }
}
