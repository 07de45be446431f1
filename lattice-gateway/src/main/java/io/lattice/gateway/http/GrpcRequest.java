package io.lattice.gateway.http;

import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.wire.PackedMessages;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/// Accounts for the memory that grpc-java holds for a call whose request is still arriving: the
/// headers, and the frames of an incomplete message. For a call with a single request, grpc-java
/// holds that message until the client ends the stream. For a stream of requests, it also holds the
/// backlog: the frames that the service has not asked for, up to the flow-control window.
///
/// Confined to the connection's event loop.
final class GrpcRequest {
    /// The heap overhead of one buffered frame.
    private static final int FRAME_BYTES = 256;

    /// The heap overhead of a frame in the backlog, which is copied into a pooled buffer.
    private static final int BACKLOG_FRAME_BYTES = 128;

    /// A backlog up to this size claims no memory, because the limit on streams bounds it.
    private static final int UNCLAIMED_BACKLOG_BYTES_MAX = 2 << 10;

    private final RequestMemory.Claim claim;
    private final boolean streaming;
    private final Deadline deadline = new Deadline();
    private long headBytes;
    private long bufferedBytes;

    private long backlogBytes;

    // The frames that have arrived since the backlog was last empty, and their bytes.
    private long recentFrames;
    private long recentBytes;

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
        return claim.resize(headBytes + bufferedBytes + backlogBytes);
    }

    boolean isStreaming() {
        return streaming;
    }

    /// Sets the size of a stream's backlog, which [#claim] then claims.
    ///
    /// @param unreadBytes the bytes that flow control has not returned to the client
    /// @return whether the backlog counts
    boolean setBacklog(int unreadBytes) {
        if (unreadBytes == 0) {
            recentFrames = 0;
            recentBytes = 0;
        }
        double framesPerByte = (double) recentFrames / Math.max(1, recentBytes);
        long bytes = (long) (unreadBytes * (1 + framesPerByte * BACKLOG_FRAME_BYTES));
        backlogBytes = bytes > UNCLAIMED_BACKLOG_BYTES_MAX ? bytes : 0;
        return backlogBytes > 0;
    }

    /// Notes that the client has ended a stream of requests. Only its backlog counts from now on.
    void endStream() {
        headBytes = 0;
        bufferedBytes = 0;
    }

    /// Counts a frame without consuming it.
    void add(ByteBuf frame) {
        if (streaming) {
            followMessages(frame);
            recentFrames++;
            recentBytes += frame.readableBytes();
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

    /// Returns whether the last frame belongs to an incomplete request.
    private boolean keepsFrames() {
        return !streaming || prefixBytes > 0;
    }

    /// Returns whether the deadline has to be set. A stream has none, since its messages also wait
    /// while its service does not read.
    boolean needsDeadline() {
        return !streaming && !deadline.isSet();
    }

    /// Returns the timer for the body of a single request, or for counting a stream's backlog again.
    Deadline deadline() {
        return deadline;
    }

    /// Releases the memory: the request is complete, or its stream is closed.
    void close() {
        deadline.clear();
        claim.release();
    }
}
