package io.lattice.statemachine.query;

import java.io.Serial;
import java.util.Objects;

/// Signals that a response cannot be produced, because it is too large for its message format or
/// would take too much work. The exception's message is sent to the client.
public final class ResponseTooLargeException extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    ResponseTooLargeException(String message) {
        super(message);
    }

    /// Returns the equivalent exception for a write that was already applied. The message says so,
    /// because a client that retried with a smaller request would write twice.
    ResponseTooLargeException ofApplied() {
        return new ResponseTooLargeException(
                "lattice: the request was applied, but its response cannot be returned: "
                        + Objects.requireNonNull(getMessage()).replaceFirst("^lattice: ", ""));
    }

    /// Returns the exception for a response that exceeds the maximum message size. The text is that
    /// of gRPC for Go, which is what etcd returns.
    public static ResponseTooLargeException forMessage(long bytes, long bytesMax) {
        return new ResponseTooLargeException(
                "trying to send message larger than max (%d vs. %d)".formatted(bytes, bytesMax));
    }
}
