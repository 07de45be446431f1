package io.lattice.gateway.json;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Splits a stream of bytes into its top-level JSON objects as the bytes arrive, without parsing
/// the objects. Every byte is copied and scanned once, however small the pieces are. If the input
/// does not start with an object, all bytes received so far are returned as one value.
///
/// Not thread-safe.
public final class JsonValues {
    /// Bytes are kept in chunks, so that a large value needs no large array.
    private static final int CHUNK_BYTES_MAX = 16 << 10;

    /// Smaller chunks are joined, so that tiny pieces take little more memory than their bytes.
    private static final int CHUNK_BYTES_MIN = 1 << 10;

    private final ArrayDeque<ByteString> unscanned = new ArrayDeque<>();
    private final ArrayDeque<ByteString> scanned = new ArrayDeque<>();
    private long heldBytes;
    private boolean complete;

    // Scanner state for the object that begins with the first scanned byte.
    private int depth;
    private boolean quoted;
    private boolean escaped;

    /// Appends a copy of the given bytes.
    public void add(ByteBuf piece) {
        heldBytes += piece.readableBytes();
        while (piece.isReadable()) {
            int length = Math.min(piece.readableBytes(), CHUNK_BYTES_MAX);
            append(unscanned, ByteString.copyFrom(piece.readSlice(length).nioBuffer()));
        }
    }

    private static void append(ArrayDeque<ByteString> chunks, ByteString chunk) {
        if (!chunks.isEmpty() && chunks.getLast().size() + chunk.size() <= CHUNK_BYTES_MIN) {
            chunks.addLast(ByteString.copyFrom(chunks.removeLast().concat(chunk).toByteArray()));
        } else {
            chunks.addLast(chunk);
        }
    }

    /// Marks the end of the input.
    public void complete() {
        complete = true;
    }

    public boolean isComplete() {
        return complete;
    }

    /// Returns the bytes that have arrived and were not returned by [#next].
    public long heldBytes() {
        return heldBytes;
    }

    /// Drops everything that has arrived.
    public void clear() {
        unscanned.clear();
        scanned.clear();
        heldBytes = 0;
    }

    /// Returns the next value, or null if it is not complete yet. If nothing more arrives, an
    /// incomplete value is the last one.
    public @Nullable ByteString next() {
        if (depth == 0) {
            skipSpace();
            if (unscanned.isEmpty()) {
                return null;
            }
            if (unscanned.getFirst().byteAt(0) != '{') {
                scanned.addAll(unscanned);
                unscanned.clear();
                return take();
            }
        }
        while (!unscanned.isEmpty()) {
            ByteString chunk = unscanned.removeFirst();
            for (int i = 0; i < chunk.size(); i++) {
                if (closes(chunk.byteAt(i))) {
                    scanned.addLast(chunk.substring(0, i + 1));
                    putBack(chunk.substring(i + 1));
                    return take();
                }
            }
            append(scanned, chunk);
        }
        return complete ? take() : null;
    }

    private void skipSpace() {
        while (!unscanned.isEmpty()) {
            ByteString chunk = unscanned.removeFirst();
            int spaces = 0;
            while (spaces < chunk.size() && " \t\r\n".indexOf(chunk.byteAt(spaces)) >= 0) {
                spaces++;
            }
            heldBytes -= spaces;
            if (spaces < chunk.size()) {
                putBack(chunk.substring(spaces));
                return;
            }
        }
    }

    private void putBack(ByteString rest) {
        if (!rest.isEmpty()) {
            unscanned.addFirst(rest);
        }
    }

    /// Scans one byte and returns whether it ends the object. Bytes of non-ASCII characters never
    /// equal the delimiters.
    private boolean closes(byte c) {
        if (escaped) {
            escaped = false;
        } else if (quoted) {
            escaped = c == '\\';
            quoted = c != '"';
        } else if (c == '"') {
            quoted = true;
        } else if (c == '{' || c == '[') {
            depth++;
        } else if (c == '}' || c == ']') {
            depth--;
            return depth == 0;
        }
        return false;
    }

    private ByteString take() {
        ByteString value = ByteString.copyFrom(scanned);
        scanned.clear();
        heldBytes -= value.size();
        depth = 0;
        quoted = false;
        escaped = false;
        return value;
    }
}
