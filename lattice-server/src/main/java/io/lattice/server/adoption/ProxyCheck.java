package io.lattice.server.adoption;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/// Refuses a connection that ends at a proxy for HTTP/2 or gRPC. Such a proxy can send each call to another server, so
/// nothing that [ProvenConnections] finds would hold for the next call. A TCP proxy passes, even if it terminates TLS.
record ProxyCheck(SourceMember member) {
    /// Proxies add these headers to a response. etcd's gRPC responses have none of them.
    private static final List<String> ADDED_HEADERS = List.of("server", "via", "date");

    /// HTTP/2 forbids this header. etcd's gRPC server ignores it, but HAProxy, which adds no headers, resets the stream.
    private static final Metadata.Key<String> KEEP_ALIVE = header("keep-alive");

    /// What etcd responds to that header on a port that serves both gRPC and HTTP with TLS.
    private static final String ETCD_REFUSAL = "is not valid in HTTP/2";

    /// etcd's own `grpc-proxy` ignores the requested ID of a watch, and counts from 0.
    private static final long WATCH_ID = 7;

    /// Makes two reads and one short watch.
    void run() throws SourceException, InterruptedException {
        requireNoAddedHeader();
        requireNoReset();
        if (member.createdWatchId(WATCH_ID) != WATCH_ID) {
            throw refusal("renumbers watches, as `etcd grpc-proxy` does");
        }
    }

    private void requireNoAddedHeader() throws SourceException {
        AtomicReference<Metadata> captured = new AtomicReference<>();
        member.readWith(
                MetadataUtils.newCaptureMetadataInterceptor(captured, new AtomicReference<>()));
        Metadata headers = Objects.requireNonNull(captured.get());
        for (String name : ADDED_HEADERS) {
            if (headers.containsKey(header(name))) {
                throw refusal("adds the header `%s`".formatted(name));
            }
        }
    }

    private void requireNoReset() throws SourceException {
        Metadata headers = new Metadata();
        headers.put(KEEP_ALIVE, "timeout=5");
        try {
            member.readWith(MetadataUtils.newAttachHeadersInterceptor(headers));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.INTERNAL) {
                throw e;
            }
            if (!String.valueOf(e.getMessage()).contains(ETCD_REFUSAL)) {
                throw refusal("filters headers, as HAProxy does in `mode http`");
            }
        }
    }

    private SourceException refusal(String evidence) {
        return new SourceException(
                "%s: found an HTTP/2 proxy, which %s; allowed a member of etcd or a TCP proxy"
                        .formatted(member.endpoint(), evidence));
    }

    private static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
