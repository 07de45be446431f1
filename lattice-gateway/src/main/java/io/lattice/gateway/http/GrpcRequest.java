package io.lattice.gateway.http;

import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.wire.PackedMessages;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/// Accounts for the memory that grpc-java holds for a call whose request is still arriving: the
/// headers, and the frames of an incomplete message. For a call with a single request, grpc-java
/// holds that message until the client ends the stream.
///
/// Confined to the connection's event loop.
final class GrpcRequest {
    /// The heap overhead of one buffered frame.
    private static final int FRAME_BYTES = 256;

    private final RequestMemory.Claim claim;
    private final boolean streaming;
    private final Deadline deadline = new Deadline();
    private long headBytes;
    private long bufferedBytes;

    /// Bytes of the current message's prefix that have arrived: a flag and a length.
    private int prefixBytes;

    /// Bytes of the current message that are missing, once its prefix is complete.
    private long missingBytes;

    /// Starts the accounting for a call.
    ///
    /// @param streaming whether the client may send any number of messages
    GrpcRequest(RequestMemory.Claim claim, long headBytes, boolean streaming) {
        this.claim = claim;
        this.headBytes = headBytes;
        this.streaming = streaming;
    }

    /// Claims the memory that the request holds now.
    ///
    /// @return null, or the status to refuse the call with
    @Nullable Status claim() {
        return claim.resize(headBytes + bufferedBytes);
    }

    /// Counts a frame that does not end the stream, without consuming it.
    void add(ByteBuf frame) {
        if (streaming) {
            followMessages(frame);
        }
        if (keepsFrames()) {
            bufferedBytes += FRAME_BYTES + frame.readableBytes();
        }
    }

    private void followMessages(ByteBuf frame) {
        int at = frame.readerIndex();
        int end = frame.writerIndex();
        while (at < end) {
            if (prefixBytes < PackedMessages.FRAME_HEADER_BYTES) {
                missingBytes = prefixBytes == 0 ? 0 : missingBytes << 8 | frame.getUnsignedByte(at);
                prefixBytes++;
                at++;
            } else {
                int taken = (int) Math.min(missingBytes, end - at);
                missingBytes -= taken;
                at += taken;
            }
            if (prefixBytes == PackedMessages.FRAME_HEADER_BYTES && missingBytes == 0) {
                prefixBytes = 0;
                bufferedBytes = 0;
                // From its first message on, an open stream is bounded by its service.
                headBytes = 0;
            }
        }
    }

    /// Returns whether grpc-java keeps the last frame.
    boolean keepsFrames() {
        return !streaming || prefixBytes > 0;
    }

    /// Returns whether the deadline has to be set. A stream has none, since its messages also wait
    /// while its service does not read.
    boolean needsDeadline() {
        return !streaming && !deadline.isSet();
    }

    Deadline deadline() {
        return deadline;
    }

    /// Releases the memory: the request is complete, or its stream is closed.
    void close() {
        deadline.clear();
        claim.release();
    }
}
