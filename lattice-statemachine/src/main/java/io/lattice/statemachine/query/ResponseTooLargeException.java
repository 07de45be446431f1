package io.lattice.statemachine.query;

import java.io.Serial;
import java.util.Objects;

/// An answer that can't be given, since it is too large for its form or takes too much work. The message is for the client.
public final class ResponseTooLargeException extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    ResponseTooLargeException(String message) {
        super(message);
    }

    /// The same for a write: who asks again with less would write twice.
    ResponseTooLargeException ofApplied() {
        return new ResponseTooLargeException(
                "lattice: the request was applied, but its answer can't be given: "
                        + Objects.requireNonNull(getMessage()).replaceFirst("^lattice: ", ""));
    }

    /// No message can hold it. In the words of gRPC for Go, which etcd answers with.
    public static ResponseTooLargeException forMessage(long bytes, long bytesMax) {
        return new ResponseTooLargeException(
                "trying to send message larger than max (%d vs. %d)".formatted(bytes, bytesMax));
    }
}
