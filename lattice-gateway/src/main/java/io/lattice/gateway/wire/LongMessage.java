package io.lattice.gateway.wire;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A placeholder for a large response whose content is written incrementally, as the client reads
/// it. Only the length is known when the placeholder is passed to the call.
///
/// gRPC writes a message's length prefix and then asks the message to write itself to an output
/// stream over the connection's buffers. This class saves that stream and writes to it later. The
/// written bytes affect the call's `isReady` like those of any message. However, gRPC does not
/// flush them until the call ends, so the writer must request flushes through [StreamControl].
///
/// `LongAnswersTest` fails if another version of grpc-java behaves differently.
public final class LongMessage {
    /// The maximum length that gRPC can frame.
    public static final int BYTES_MAX = Integer.MAX_VALUE - PackedMessages.FRAME_HEADER_BYTES;

    /// The number of unsent bytes at which a fast-path call stops being writable. It is more than
    /// one part of a message, so that the next part is read while the last one is being sent.
    public static final int UNSENT_BYTES_MAX = 192 << 10;

    private final int length;
    private @Nullable OutputStream protobuf;
    private @Nullable JsonTarget json;

    /// Receives a response in JSON.
    public interface JsonTarget {
        /// Announces the length of the whole text, before its first part. Only a node of version
        /// 0.4.0 or earlier, whose response is relayed, leaves this out.
        void begin(long bytes);

        /// Writes the next part of the text.
        void write(String part);
    }

    /// Creates a placeholder for a message.
    ///
    /// @param length the length of the protobuf encoding in bytes
    public LongMessage(int length) {
        this.length = length;
    }

    /// Returns the length of the protobuf encoding in bytes.
    public int length() {
        return length;
    }

    /// Sets the target for protobuf output. Used by calls that do their own gRPC framing.
    public void openProtobuf(OutputStream target) {
        protobuf = target;
    }

    /// Sets the target for JSON output. Used by calls that respond in JSON.
    public void openJson(JsonTarget target) {
        json = target;
    }

    /// Returns a writer for the format that the call selected, created by the matching function.
    /// Must be called after the message has been passed to the call.
    public <W> W writer(Function<OutputStream, W> inProtobuf, Function<JsonTarget, W> inJson) {
        if (json != null) {
            return inJson.apply(json);
        }
        if (protobuf == null) {
            throw new IllegalStateException("a large response could not be sent");
        }
        return inProtobuf.apply(protobuf);
    }

    /// Wraps a response marshaller so that it also accepts a [LongMessage].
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

    /// An input stream that reports the message's length to gRPC and captures the target stream
    /// without writing to it.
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
            throw new IllegalStateException(
                    "a large response was read byte by byte, so its call fails. Report this as a bug.");
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            return read();
        }
    }
}
