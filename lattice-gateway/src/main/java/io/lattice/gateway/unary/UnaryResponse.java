package io.lattice.gateway.unary;

import com.google.protobuf.MessageLite;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.gateway.wire.StreamControl;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Carries the response of a fast-path call (a unary call that bypasses grpc-java) from the
/// service's thread to the connection's event loop. A small message is held until the call ends, so
/// that headers, message and trailers are written as one buffer. A larger message is sent in
/// chunks, subject to HTTP/2 flow control.
final class UnaryResponse implements StreamControl {

    /// Maximum chunk size. Each chunk is freed once it is sent, so a slow client holds less memory.
    private static final int CHUNK_BYTES_MAX = 64 << 10;

    private final ResponseWriter writer;
    private final Http2Stream stream;
    private final Runnable onRoom;
    private final AtomicLong unsentBytes = new AtomicLong();
    private volatile boolean ended;

    // Written by the service's thread before the event loop reads them.
    private @Nullable Metadata headers;
    private byte @Nullable [] small;

    // Confined to the event loop.
    private boolean headersWritten;
    private @Nullable ChannelFuture last;
    private Status given = Status.UNKNOWN;
    private boolean timedOut;

    /// Creates the response for a stream.
    ///
    /// @param onRoom runs on the event loop when the unsent bytes drop below the limit again
    UnaryResponse(ResponseWriter writer, Http2Stream stream, Runnable onRoom) {
        this.writer = writer;
        this.stream = stream;
        this.onRoom = onRoom;
    }

    void headers(Metadata sent) {
        headers = sent;
    }

    /// Accepts the response message and returns its encoded length.
    int message(MessageLite message) {
        int length = message.getSerializedSize();
        if (length <= ResponseWriter.SMALL_BYTES_MAX) {
            small = message.toByteArray();
            return length;
        }
        try {
            message.writeTo(new Chunks(length));
        } catch (IOException e) {
            throw new UncheckedIOException("chunks are in memory", e);
        }
        return length;
    }

    /// Accepts a response message whose content is written later, and returns its encoded length.
    int message(LongMessage message) {
        message.openProtobuf(new Chunks(message.length()));
        return message.length();
    }

    void end(Status status, Metadata trailers) {
        ended = true;
        // Clear the field, so that a slow client does not keep the message in memory.
        byte[] message = small;
        small = null;
        writer.execute(() -> writeEnd(message, status, trailers));
    }

    /// Ends the call independently of the service, which may still be responding.
    void abort(Status status) {
        ended = true;
        writer.execute(() -> writeEnd(null, status, new Metadata()));
    }

    boolean isEnded() {
        return ended;
    }

    boolean hasRoom() {
        return !ended && unsentBytes.get() < LongMessage.UNSENT_BYTES_MAX;
    }

    /// Returns whether the whole response was handed to the kernel. Must run on the event loop.
    boolean hasLeft() {
        return last != null && last.isSuccess();
    }

    /// Returns the status under which the call counts. Must run on the event loop.
    Status outcome() {
        if (hasLeft()) {
            return given;
        }
        return timedOut ? Status.DEADLINE_EXCEEDED : Status.CANCELLED;
    }

    /// Resets the stream because the deadline has passed. Must run on the event loop.
    void timeOut() {
        timedOut = true;
        writer.execute(() -> writer.reset(stream, Http2Error.CANCEL));
    }

    @Override
    public void flush() {
        // Each chunk is sent as soon as it is full.
    }

    @Override
    public void reset(boolean again) {
        writer.execute(() -> writer.reset(stream, StreamControl.error(again)));
    }

    private boolean isWritable() {
        return last == null && ResponseWriter.isOpen(stream);
    }

    private void writeEnd(byte @Nullable [] message, Status status, Metadata trailers) {
        if (!isWritable()) {
            return;
        }
        given = status;
        if (message != null
                && Status.OK.equals(status)
                && isEmpty(headers)
                && isEmpty(trailers)
                && writer.takesAtOnce(stream, message)) {
            writer.whole(stream, message, finish());
            return;
        }
        if (message != null) {
            writeHeaders();
            ByteBuffer body =
                    ByteBuffer.allocate(PackedMessages.FRAME_HEADER_BYTES + message.length);
            var _ =
                    writer.data(
                            stream,
                            ResponseWriter.prefix(body, message.length).put(message).array());
        }
        writer.trailers(stream, GrpcInternals.trailers(status, trailers, headersWritten), finish());
    }

    /// Creates the promise for the last write. It is stored first, because the stream may close
    /// during that write.
    private ChannelPromise finish() {
        ChannelPromise written = writer.newPromise();
        last = written;
        return written;
    }

    private static boolean isEmpty(@Nullable Metadata metadata) {
        return metadata == null || InternalMetadata.headerCount(metadata) == 0;
    }

    private void writeHeaders() {
        if (!headersWritten) {
            headersWritten = true;
            writer.headers(
                    stream, GrpcInternals.headers(headers == null ? new Metadata() : headers));
        }
    }

    private void writeChunk(byte[] chunk) {
        if (isWritable()) {
            writeHeaders();
            int length = chunk.length;
            writer.data(stream, chunk).addListener(_ -> sent(length));
        }
    }

    private void sent(int bytes) {
        long left = unsentBytes.addAndGet(-bytes);
        if (left < LongMessage.UNSENT_BYTES_MAX
                && left + bytes >= LongMessage.UNSENT_BYTES_MAX
                && !ended) {
            onRoom.run();
        }
    }

    /// An output stream that splits a message of known length into chunks and sends each chunk when
    /// it is full. The last chunk is sized to the remaining bytes.
    private final class Chunks extends OutputStream {
        private long left;
        private ByteBuffer chunk;

        Chunks(int messageBytes) {
            left = (long) PackedMessages.FRAME_HEADER_BYTES + messageBytes;
            chunk = ResponseWriter.prefix(next(), messageBytes);
            sendIfFull();
        }

        private ByteBuffer next() {
            int length = (int) Math.min(left, CHUNK_BYTES_MAX);
            left -= length;
            return ByteBuffer.allocate(length);
        }

        @Override
        public void write(int single) {
            write(new byte[] {(byte) single}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            if (length > left + chunk.remaining()) {
                throw new IllegalStateException(
                        "internal error: a message is longer than it has said");
            }
            for (int done = 0; done < length; ) {
                int taken = Math.min(length - done, chunk.remaining());
                chunk.put(bytes, offset + done, taken);
                done += taken;
                sendIfFull();
            }
        }

        @SuppressWarnings("ByteBufferBackingArray") // made by allocate
        private void sendIfFull() {
            if (!chunk.hasRemaining()) {
                byte[] full = chunk.array();
                chunk = next();
                unsentBytes.addAndGet(full.length);
                writer.execute(() -> writeChunk(full));
            }
        }
    }
}
