package io.lattice.gateway.wire;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A response that is written after it was given to its call, part by part while the client takes it. Only its length is known
/// before.
///
/// gRPC frames a message with its length, and then has the message's stream write into the buffers of the connection. This one
/// keeps the way there for later. What it writes counts for the call's `isReady` as other messages do, but gRPC holds it back until
/// the call ends: whoever writes asks for a flush, too ([StreamControl]). `LongAnswersTest` fails if another version of grpc-java works differently.
public final class LongMessage {
    /// Longer ones can't be framed.
    public static final int BYTES_MAX = Integer.MAX_VALUE - PackedMessages.FRAME_HEADER_BYTES;

    private final int length;
    private @Nullable OutputStream protobuf;
    private @Nullable Consumer<String> json;

    /// @param length in protobuf's encoding, bytes
    public LongMessage(int length) {
        this.length = length;
    }

    /// In protobuf's encoding, bytes.
    public int length() {
        return length;
    }

    /// Has it written in protobuf's encoding; called by a call that frames it by itself.
    public void openProtobuf(OutputStream target) {
        protobuf = target;
    }

    /// Has it written as JSON; called by a call that answers so.
    public void openJson(Consumer<String> target) {
        json = target;
    }

    /// What writes the parts in the form that the call wants; to be asked once the call has the message.
    public <W> W writer(
            Function<OutputStream, W> inProtobuf, Function<Consumer<String>, W> inJson) {
        if (json != null) {
            return inJson.apply(json);
        }
        if (protobuf == null) {
            throw new IllegalStateException("the call did not take the message");
        }
        return inProtobuf.apply(protobuf);
    }

    /// The marshaller of a method whose responses may be long messages, too.
    public static <T> Marshaller<T> marshaller(Marshaller<T> plain) {
        return new Responses<>(plain);
    }

    private record Responses<T>(Marshaller<T> plain) implements Marshaller<T> {
        @Override
        public InputStream stream(T value) {
            return value instanceof LongMessage message
                    ? message.new DeferredStream()
                    : plain.stream(value);
        }

        @Override
        public T parse(InputStream stream) {
            return plain.parse(stream);
        }
    }

    /// Announces the message and writes nothing yet.
    private final class DeferredStream extends InputStream implements KnownLength, Drainable {
        @Override
        public int available() {
            return length;
        }

        @Override
        public int drainTo(OutputStream target) {
            protobuf = target;
            return length;
        }

        @Override
        public int read() {
            throw new IllegalStateException("a long message can only be drained");
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            return read();
        }
    }
}
