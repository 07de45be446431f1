package io.lattice.gateway.wire;

import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// Reads the auth token from the headers of a call.
public final class AuthToken {
    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String SCHEME = "Bearer ";

    private AuthToken() {}

    /// Returns the token, which may be invalid, or null if the call has none.
    public static @Nullable String of(Metadata headers) {
        Iterable<String> given = headers.getAll(TOKEN);
        if (given == null) {
            given = headers.getAll(AUTHORIZATION);
        }
        if (given == null) {
            return null;
        }
        String first = given.iterator().next();
        return first.startsWith(SCHEME) ? first.substring(SCHEME.length()) : first;
    }
}
