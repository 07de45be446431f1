package io.lattice.gateway.json;

import com.google.protobuf.InvalidProtocolBufferException;

/// Reports that a JSON request has more characters or elements than the request size limit
/// (`limits.request_bytes`) allows. Both are counted during parsing, so the request is rejected
/// before its protobuf message is complete.
public final class JsonTooLargeException extends InvalidProtocolBufferException {
    private static final long serialVersionUID = 1;

    /// @param what the things that were counted, in the plural
    JsonTooLargeException(long allowed, String what) {
        super(
                "lattice: request is too large: found more than the allowed %d %s (limits.request_bytes)"
                        .formatted(allowed, what));
    }
}
