package io.lattice.gateway.http;

import com.google.gson.JsonObject;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.lattice.gateway.json.JsonTooLargeException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.EOFException;

/// Converts a gRPC status to an HTTP status and a JSON error body. The mapping is that of
/// grpc-gateway's `HTTPStatusFromCode`, which follows google.rpc.
final class JsonStatus {
    private static final HttpResponseStatus CLIENT_CLOSED_REQUEST =
            new HttpResponseStatus(499, "Client Closed Request");

    private JsonStatus() {}

    static HttpResponseStatus http(Status.Code code) {
        return switch (code) {
            case OK -> HttpResponseStatus.OK;
            case CANCELLED -> CLIENT_CLOSED_REQUEST;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE ->
                    HttpResponseStatus.BAD_REQUEST;
            case DEADLINE_EXCEEDED -> HttpResponseStatus.GATEWAY_TIMEOUT;
            case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
            case ALREADY_EXISTS, ABORTED -> HttpResponseStatus.CONFLICT;
            case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
            case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
            case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
            case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
            case UNAVAILABLE -> HttpResponseStatus.SERVICE_UNAVAILABLE;
            case UNKNOWN, INTERNAL, DATA_LOSS -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
        };
    }

    /// Returns the status for a request that is not valid JSON or does not match its message type.
    /// Truncated input gets grpc-gateway's error text, and other errors get the parser's.
    static Status unparsable(InvalidProtocolBufferException e) {
        if (e instanceof JsonTooLargeException) {
            return Status.RESOURCE_EXHAUSTED.withDescription(e.getMessage());
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof EOFException) {
                return Status.INVALID_ARGUMENT.withDescription("unexpected EOF");
            }
        }
        return Status.INVALID_ARGUMENT.withDescription("proto: " + e.getMessage());
    }

    static JsonObject json(Status status) {
        JsonObject json = new JsonObject();
        json.addProperty("code", status.getCode().value());
        String description = status.getDescription();
        json.addProperty("message", description == null ? "" : description);
        return json;
    }

    /// Returns the JSON message that ends a stream with an error.
    static String streamError(Status status) {
        JsonObject error = new JsonObject();
        error.add("error", json(status));
        return error.toString();
    }

    /// Returns the response for a call that failed before it sent anything.
    static HttpReply reply(Status status) {
        return HttpReply.json(http(status.getCode()), json(status).toString());
    }
}
