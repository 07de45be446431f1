package io.lattice.gateway.http;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/// Compresses HTTP responses for the clients that ask for it. Thread-safe.
public final class ContentEncoding {
    public static final String GZIP = "gzip";

    private static final Pattern ACCEPTED =
            Pattern.compile(
                    "gzip(\\s*;\\s*q=(1(\\.0*)?|0\\.0*[1-9]\\d*))?", Pattern.CASE_INSENSITIVE);

    private ContentEncoding() {}

    /// Returns whether a request's `Accept-Encoding` headers name gzip with a weight above zero.
    public static boolean acceptsGzip(List<String> headers) {
        return headers.stream()
                .flatMap(Splitter.on(',').trimResults()::splitToStream)
                .anyMatch(ACCEPTED.asMatchPredicate());
    }

    /// Returns the compressed body.
    public static ByteString gzip(ByteString body) {
        ByteString.Output compressed = ByteString.newOutput();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            body.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        return compressed.toByteString();
    }
}
