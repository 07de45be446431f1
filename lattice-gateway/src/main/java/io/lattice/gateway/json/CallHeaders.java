package io.lattice.gateway.json;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The gRPC metadata and timeout of a JSON gateway call, extracted from its HTTP headers in the
/// same way as grpc-gateway does.
///
/// @param metadata the auth token, the request ID, Lattice's `lattice-` headers, and the headers
///     that the client prefixed with `grpc-metadata-`
/// @param timeout the call's timeout, or null if it has none
public record CallHeaders(Metadata metadata, @Nullable Duration timeout) {
    /// A call attribute that is true for calls made through the JSON gateway.
    public static final Attributes.Key<Boolean> JSON = Attributes.Key.create("lattice-json");

    private static final Logger LOG = LoggerFactory.getLogger(CallHeaders.class);
    private static final String TIMEOUT = "grpc-timeout";

    /// The prefix with which grpc-gateway clients mark a header as metadata.
    private static final String METADATA_PREFIX = "grpc-metadata-";

    /// The prefix of Lattice's own metadata, which needs no further prefix.
    private static final String OWN_PREFIX = "lattice-";

    private static final String REQUEST_ID = "x-request-id";

    /// Reads the headers of a request.
    ///
    /// @throws IllegalArgumentException if the timeout cannot be parsed; the message is meant for
    ///     the client
    public static CallHeaders of(HttpHeaders headers) {
        Metadata metadata = new Metadata();
        for (Map.Entry<String, String> header : headers) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (name.contentEquals(HttpHeaderNames.AUTHORIZATION)
                    || name.startsWith(OWN_PREFIX)
                    || name.equals(REQUEST_ID)) {
                put(metadata, name, header.getValue());
            } else if (name.startsWith(METADATA_PREFIX)) {
                put(metadata, name.substring(METADATA_PREFIX.length()), header.getValue());
            }
        }
        return new CallHeaders(metadata, timeout(headers.get(TIMEOUT)));
    }

    private static void put(Metadata metadata, String name, String value) {
        if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
            return;
        }
        try {
            metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        } catch (IllegalArgumentException e) {
            LOG.debug("a header that can't be metadata", e);
        }
    }

    /// Parses a number followed by a unit. Returns null if the text is absent, empty or zero.
    private static @Nullable Duration timeout(@Nullable String text) {
        if (text == null || text.isEmpty()) {
            return null;
        }
        int end = text.length() - 1;
        try {
            long count = Long.parseLong(text, 0, end, 10);
            Duration timeout =
                    switch (text.charAt(end)) {
                        case 'H' -> Duration.ofHours(count);
                        case 'M' -> Duration.ofMinutes(count);
                        case 'S' -> Duration.ofSeconds(count);
                        case 'm' -> Duration.ofMillis(count);
                        case 'u' -> Duration.ofNanos(Math.multiplyExact(count, 1_000L));
                        case 'n' -> Duration.ofNanos(count);
                        default -> throw new IllegalArgumentException("no unit");
                    };
            return timeout.isZero() ? null : timeout;
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new IllegalArgumentException("invalid grpc-timeout: " + text, e);
        }
    }
}
