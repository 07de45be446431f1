package io.lattice.gateway.json;

import com.google.protobuf.InvalidProtocolBufferException;

/// Reports that a JSON request has more characters or elements than the request size limit
/// (`limits.request_bytes`) allows. Both are counted during parsing, so the request is rejected
/// before its protobuf message is complete.
public final class JsonTooLargeException extends InvalidProtocolBufferException {
    private static final long serialVersionUID = 1;

    /// @param what the things that were counted, in the plural
    JsonTooLargeException(long limit, String what) {
        super(
                "lattice: request is too large: the JSON has more than %d %s. Send a smaller request, or raise limits.request_bytes."
                        .formatted(limit, what));
    }
}
