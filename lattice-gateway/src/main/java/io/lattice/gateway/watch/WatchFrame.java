package io.lattice.gateway.watch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.statemachine.watch.WatchEvent;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// An encoded `WatchResponse` that references the encoded bytes of its events instead of copying
/// them, so that all streams can share those bytes. A frame can also combine several responses into
/// one transport write ([PackedMessages]). The client still receives them as separate messages.
/// Immutable.
public final class WatchFrame {
    /// Field 11 of WatchResponse, length-delimited.
    private static final byte EVENTS_TAG = (byte) ((WatchResponse.EVENTS_FIELD_NUMBER << 3) | 2);

    private static final byte[] NOTHING = new byte[0];

    /// The number of events of a parsed frame, until somebody asks for it.
    private static final int UNCOUNTED = -1;

    private final List<byte[]> pieces;
    private final int length;
    private final int events;
    private final boolean packed;

    private WatchFrame(List<byte[]> pieces, int length, int events) {
        this(pieces, length, events, false);
    }

    private WatchFrame(List<byte[]> pieces, int length, int events, boolean packed) {
        this.pieces = pieces;
        this.length = length;
        this.events = events;
        this.packed = packed;
    }

    /// Encodes a response that has no events, or whose events are not shared.
    public static WatchFrame of(WatchResponse response) {
        byte[] encoded = response.toByteArray();
        return new WatchFrame(List.of(encoded), encoded.length, response.getEventsCount());
    }

    /// Creates a frame from shared events.
    ///
    /// @param head the response without its events
    /// @param previousAbove events above this revision include their previous key-value, which must
    ///     already have been read
    static WatchFrame of(WatchResponse head, List<WatchEvent> events, long previousAbove) {
        return of(head.toByteArray(), events, previousAbove);
    }

    /// Creates a frame from shared events and a head that is already encoded.
    static WatchFrame of(byte[] head, List<WatchEvent> events, long previousAbove) {
        List<byte[]> pieces = new ArrayList<>(1 + 3 * events.size());
        pieces.add(head);
        int length = head.length;
        for (WatchEvent event : events) {
            byte[] encoded = event.encoded();
            byte[] previous = event.revision() > previousAbove ? event.previous() : NOTHING;
            byte[] prefix = prefix(encoded.length + previous.length);
            pieces.add(prefix);
            pieces.add(encoded);
            length += prefix.length + encoded.length + previous.length;
            if (previous.length > 0) {
                pieces.add(previous);
            }
        }
        return new WatchFrame(pieces, length, events.size());
    }

    /// Sends the frames, as one packed message if there are several.
    ///
    /// @param frames at least one frame
    public static void send(List<WatchFrame> frames, Consumer<WatchFrame> call) {
        WatchFrame first = frames.getFirst();
        if (frames.size() == 1) {
            call.accept(first);
            return;
        }
        List<byte[]> pieces = new ArrayList<>(5 * frames.size());
        pieces.addAll(first.pieces);
        int further = 0;
        int events = first.events();
        for (WatchFrame frame : frames.subList(1, frames.size())) {
            pieces.add(frameHeader(frame.length));
            pieces.addAll(frame.pieces);
            events += frame.events();
            further += PackedMessages.FRAME_HEADER_BYTES + frame.length;
        }
        WatchFrame pack = new WatchFrame(pieces, first.length, events, true);
        PackedMessages.send(first.length, frames.size() - 1, further, () -> call.accept(pack));
    }

    /// Returns the gRPC frame header for an uncompressed message.
    private static byte[] frameHeader(int length) {
        return new byte[] {
            0, (byte) (length >>> 24), (byte) (length >>> 16), (byte) (length >>> 8), (byte) length
        };
    }

    private static byte[] prefix(int eventBytes) {
        byte[] prefix = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(eventBytes)];
        prefix[0] = EVENTS_TAG;
        var _ = putVarint(prefix, 1, eventBytes);
        return prefix;
    }

    /// Writes a protobuf varint and returns the offset after it.
    static int putVarint(byte[] target, int from, long value) {
        int at = from;
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            target[at++] = (byte) ((rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        target[at++] = (byte) rest;
        return at;
    }

    /// Returns the number of bytes that an event occupies in a response.
    static int sizeOf(WatchEvent event, long previousAbove) {
        int bytes =
                event.encoded().length
                        + (event.revision() > previousAbove ? event.previous().length : 0);
        return 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
    }

    /// Returns the encoded size in bytes. For a packed message, this is the size of its first
    /// response.
    int length() {
        return length;
    }

    /// Returns the size of all responses in this frame.
    public int bytes() {
        return packed ? pieces.stream().mapToInt(piece -> piece.length).sum() : length;
    }

    /// Returns the number of events in this frame.
    public int events() {
        if (events != UNCOUNTED) {
            return events;
        }
        CodedInputStream in = CodedInputStream.newInstance(pieces.getFirst());
        int count = 0;
        try {
            for (int tag = in.readTag(); tag != 0 && in.skipField(tag); tag = in.readTag()) {
                count += tag == EVENTS_TAG ? 1 : 0;
            }
        } catch (IOException e) {
            throw new IllegalStateException("a node has relayed a malformed response", e);
        }
        return count;
    }

    /// The gRPC marshaller for watch frames. A parsed frame holds its bytes in a single array.
    public static final class FrameMarshaller implements Marshaller<WatchFrame> {
        @Override
        public InputStream stream(WatchFrame frame) {
            return new FrameStream(frame);
        }

        @Override
        public WatchFrame parse(InputStream stream) {
            try {
                byte[] bytes = stream.readAllBytes();
                return new WatchFrame(List.of(bytes), bytes.length, UNCOUNTED);
            } catch (IOException e) {
                throw new IllegalStateException(
                        "internal error: a frame in memory can't be read", e);
            }
        }
    }

    /// Exposes the bytes of a frame to gRPC, which drains them directly into its buffer. The `read`
    /// methods are for transports that cannot drain. Such transports never get packed messages.
    private static final class FrameStream extends InputStream implements KnownLength, Drainable {
        private final List<byte[]> pieces;
        private int left;
        private int piece;
        private ByteArrayInputStream current = new ByteArrayInputStream(NOTHING);

        private final boolean packed;

        FrameStream(WatchFrame frame) {
            this.pieces = frame.pieces;
            this.left = frame.length;
            this.packed = frame.packed;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int drained = left;
            current.transferTo(target);
            while (piece < pieces.size()) {
                target.write(pieces.get(piece++));
            }
            left = 0;
            return drained;
        }

        @Override
        public int available() {
            return left;
        }

        @Override
        public int read() {
            if (!advance()) {
                return -1;
            }
            left--;
            return current.read();
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            if (length == 0) {
                return 0;
            }
            if (!advance()) {
                return -1;
            }
            int count = current.read(target, offset, length);
            left -= count;
            return count;
        }

        /// Moves to the piece that holds the next byte. Returns false at the end of the frame.
        private boolean advance() {
            if (packed) {
                throw new IllegalStateException(
                        "a watch response was read byte by byte, so its stream fails. Report this as a bug.");
            }
            while (current.available() == 0) {
                if (piece == pieces.size()) {
                    return false;
                }
                current = new ByteArrayInputStream(pieces.get(piece++));
            }
            return true;
        }
    }
}
