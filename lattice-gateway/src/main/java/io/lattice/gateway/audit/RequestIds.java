package io.lattice.gateway.audit;

import io.grpc.Metadata;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;

/// Assigns request IDs to calls, so that the server's and the client's log entries for one call can
/// be correlated. A call keeps the ID in its `x-request-id` metadata if that has 1 to 64
/// characters, and otherwise gets a generated one. Thread-safe.
public final class RequestIds {
    /// The header in which a client supplies its own request ID.
    private static final Metadata.Key<String> GIVEN =
            Metadata.Key.of("x-request-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final int GIVEN_CHARS_MAX = 64;

    private final String prefix;
    private final AtomicLong last = new AtomicLong();

    public RequestIds() {
        byte[] random = new byte[4];
        new SecureRandom().nextBytes(random);
        this.prefix = HexFormat.of().formatHex(random) + "-";
    }

    /// Returns the client's `x-request-id` if it has 1 to 64 characters, and a generated ID
    /// otherwise. A generated ID is unique in this process and almost certainly across processes.
    /// It is stored in the headers, so that the call keeps the same ID. Must be called on the
    /// call's event loop.
    public String of(Metadata headers) {
        String given = headers.get(GIVEN);
        if (given != null && !given.isEmpty() && given.length() <= GIVEN_CHARS_MAX) {
            return given;
        }
        String made = prefix + Long.toHexString(last.incrementAndGet());
        headers.discardAll(GIVEN);
        headers.put(GIVEN, made);
        return made;
    }
}
