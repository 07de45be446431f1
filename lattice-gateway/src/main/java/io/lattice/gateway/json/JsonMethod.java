package io.lattice.gateway.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.lattice.gateway.wire.JsonText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// A method that has a path: how its messages look in JSON, and what serves it. Immutable.
///
/// @param name "package.Service/Method"
/// @param type whether requests and responses are streams
/// @param request the empty request
/// @param response the empty response
/// @param served null if this node doesn't serve it
public record JsonMethod(
        String name,
        MethodDescriptor.MethodType type,
        Message request,
        Message response,
        @Nullable ServerMethodDefinition<?, ?> served) {
    /// Takes a method from what was generated of it.
    ///
    /// @param described by the generated code
    public static JsonMethod of(
            MethodDescriptor<?, ?> described, @Nullable ServerMethodDefinition<?, ?> served) {
        return new JsonMethod(
                described.getFullMethodName(),
                described.getType(),
                prototype(described.getRequestMarshaller()),
                prototype(described.getResponseMarshaller()),
                served);
    }

    private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
        if (marshaller instanceof PrototypeMarshaller<?> known
                && known.getMessagePrototype() instanceof Message message) {
            return message;
        }
        throw new IllegalArgumentException("not a method of protobuf messages: " + marshaller);
    }

    public boolean streamsRequests() {
        return !type.clientSendsOneMessage();
    }

    public boolean streamsResponses() {
        return !type.serverSendsOneMessage();
    }

    /// A request of the client's as the service's own marshaller reads it, so that the same checks apply as to one that came
    /// by gRPC.
    ///
    /// @param charsMax limit on the characters of the request's values
    /// @throws InvalidProtocolBufferException if it isn't JSON, doesn't fit the message, or is too
    ///     large ([JsonTooLargeException])
    public Object parse(ServerMethodDefinition<?, ?> server, ByteString json, int charsMax)
            throws InvalidProtocolBufferException {
        byte[] encoded = JsonRequestParser.parse(json, request, charsMax).toByteArray();
        return server.getMethodDescriptor().parseRequest(new KnownBytes(encoded));
    }

    /// A response of the service in JSON.
    public <A> String print(MethodDescriptor<?, A> server, A answer) throws IOException {
        try (InputStream bytes = server.streamResponse(answer)) {
            Message message = response.getParserForType().parseFrom(bytes);
            return JsonText.of(message);
        }
    }

    /// Tells its length, as the transport's streams do.
    private static final class KnownBytes extends ByteArrayInputStream implements KnownLength {
        KnownBytes(byte[] bytes) {
            super(bytes);
        }
    }
}
