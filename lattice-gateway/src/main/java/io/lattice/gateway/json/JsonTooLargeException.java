package io.lattice.gateway.json;

import com.google.protobuf.InvalidProtocolBufferException;

/// Thrown when a JSON request would become a larger message than a node accepts.
public final class JsonTooLargeException extends InvalidProtocolBufferException {
    private static final long serialVersionUID = 1;

    /// @param what the things that were counted, in the plural
    JsonTooLargeException(long allowed, String what) {
        super(
                "lattice: request is too large: found more than the allowed %d %s (limits.request_bytes)"
                        .formatted(allowed, what));
    }
}
