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

/// A gRPC method that the JSON gateway exposes at an HTTP path. It converts the method's messages
/// from and to JSON and refers to the method's implementation. Immutable.
///
/// @param name "package.Service/Method"
/// @param type whether requests and responses are streams
/// @param request the default instance of the request type
/// @param response the default instance of the response type
/// @param served the implementation, or null if this node does not serve the method
public record JsonMethod(
        String name,
        MethodDescriptor.MethodType type,
        Message request,
        Message response,
        @Nullable ServerMethodDefinition<?, ?> served) {
    /// Creates a JSON method from a gRPC method descriptor.
    ///
    /// @param described the descriptor from the generated code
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

    /// Parses a JSON request and passes it through the service's own marshaller, so that the same
    /// checks apply as to a gRPC request.
    ///
    /// @param charsMax limit on the characters of the request's values
    /// @throws InvalidProtocolBufferException if it isn't JSON, doesn't fit the message, or is too
    ///     large ([JsonTooLargeException])
    public Object parse(ServerMethodDefinition<?, ?> server, ByteString json, int charsMax)
            throws InvalidProtocolBufferException {
        byte[] encoded = JsonRequestParser.parse(json, request, charsMax).toByteArray();
        return server.getMethodDescriptor().parseRequest(new KnownBytes(encoded));
    }

    /// Returns a response of the service as JSON.
    public <A> String print(MethodDescriptor<?, A> server, A answer) throws IOException {
        try (InputStream bytes = server.streamResponse(answer)) {
            Message message = response.getParserForType().parseFrom(bytes);
            return JsonText.of(message);
        }
    }

    /// An input stream that reports its length, as the streams of the gRPC transport do.
    private static final class KnownBytes extends ByteArrayInputStream implements KnownLength {
        KnownBytes(byte[] bytes) {
            super(bytes);
        }
    }
}
