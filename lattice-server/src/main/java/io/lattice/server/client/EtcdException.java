package io.lattice.server.migrate;

import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Thrown during a migration when a cluster rejects a request, or when none of its endpoints
/// responds before the retry timeout.
final class EtcdException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Status status;

    EtcdException(String message, Status status, @Nullable Throwable cause) {
        super(message, cause);
        this.status = status;
    }

    /// Returns whether the requested revision has been compacted.
    boolean isCompacted() {
        return status.getCode() == Status.Code.OUT_OF_RANGE
                && String.valueOf(status.getDescription()).contains("has been compacted");
    }

    /// Returns whether a request or its response exceeded a size limit.
    boolean isTooLarge() {
        String text = String.valueOf(status.getDescription());
        return text.contains("request is too large")
                || text.contains("larger than max")
                || text.contains("exceeds maximum size");
    }

    boolean hasCode(Status.Code code) {
        return status.getCode() == code;
    }
}
