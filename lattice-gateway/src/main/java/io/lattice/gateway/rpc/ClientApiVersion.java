package io.lattice.gateway.rpc;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// A gRPC interceptor that refuses calls whose `client-api-version` metadata is not valid UTF-8.
/// This matches etcd, which counts its clients by that value. Thread-safe.
public final class ClientApiVersion implements ServerInterceptor {
    private static final Status INVALID =
            Status.INVALID_ARGUMENT.withDescription("etcdserver: invalid client api version");

    /// Reads the raw bytes of the value. gRPC's own marshaller would convert any bytes to ASCII.
    private static final Metadata.Key<byte[]> VERSION =
            InternalMetadata.keyOf("client-api-version", new AsTheyCame());

    private static final class AsTheyCame
            implements InternalMetadata.TrustedAsciiMarshaller<byte[]> {
        @Override
        public byte[] toAsciiString(byte[] value) {
            return value;
        }

        @Override
        public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        byte[] version = headers.get(VERSION);
        if (version != null && !isText(version)) {
            call.close(INVALID, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(call, headers);
    }

    private static boolean isText(byte[] utf8) {
        for (byte b : utf8) {
            if (b < 0) {
                return isDecodable(utf8);
            }
        }
        return true;
    }

    private static boolean isDecodable(byte[] utf8) {
        try {
            var _ = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
