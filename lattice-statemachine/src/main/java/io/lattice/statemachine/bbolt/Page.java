package io.lattice.statemachine.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;

/// One bbolt page together with its overflow pages. A page may claim to have any size, so only its
/// start, with the header and the element table, is held in memory. Keys and values are read one at
/// a time.
final class Page {
    /// The limit on the heap that one key or value may take.
    static final long ENTRY_BYTES_MAX = Math.max(32 << 20, Runtime.getRuntime().maxMemory() / 8);

    private final ByteBuffer head;
    private final long bytes;
    private final Source source;

    /// Reads the parts of a page that are not held in memory.
    interface Source {
        /// Fills the target with the bytes that start at offset `at` of the page.
        void fill(ByteBuffer target, long at) throws IOException;
    }

    /// Creates a page of which only the start is in memory.
    ///
    /// @param head the start of the page, including the whole element table if that fits in the
    ///     page
    /// @param bytes the size of the page including its overflow pages
    Page(ByteBuffer head, long bytes, Source source) {
        this.head = head;
        this.bytes = bytes;
        this.source = source;
    }

    /// Returns a page that is held entirely in memory.
    static Page of(ByteBuffer whole) {
        return new Page(
                whole,
                whole.capacity(),
                (_, at) -> {
                    throw new IllegalArgumentException("byte " + at + " is behind the end");
                });
    }

    /// Returns the size of the header and the element table in bytes.
    static int tableBytes(ByteBuffer head) {
        return PageFormat.HEADER_BYTES + count(head) * PageFormat.ELEMENT_BYTES;
    }

    private static int count(ByteBuffer head) {
        return head.getShort(PageFormat.COUNT_AT) & 0xffff;
    }

    long bytes() {
        return bytes;
    }

    boolean isLeaf() {
        return head.getShort(PageFormat.KIND_AT) == PageFormat.LEAF;
    }

    /// Returns the number of elements according to the page header.
    int count() {
        return count(head);
    }

    /// Returns whether the element table extends beyond the end of the page.
    boolean isOverfull() {
        return tableBytes(head) > bytes;
    }

    /// Returns the 32-bit number at a page offset within the element table.
    int intAt(int at) {
        return head.getInt(at);
    }

    /// Returns the page to which an element of a branch leads.
    long child(int index) {
        return head.getLong(element(index) + 8);
    }

    /// Returns the offset of an element within its page.
    static int element(int index) {
        return PageFormat.HEADER_BYTES + index * PageFormat.ELEMENT_BYTES;
    }

    /// Reads a part of the page.
    ///
    /// @throws BoltException if the length exceeds the memory limit for one key or value
    byte[] read(long from, long length) throws IOException {
        if (length > ENTRY_BYTES_MAX) {
            throw new BoltException(
                    "the snapshot has a key or value of %d bytes, which exceeds the limit of %d, an eighth of the Java heap. Raise the heap with LATTICE_JAVA_OPTS=-Xmx<size>."
                            .formatted(length, ENTRY_BYTES_MAX));
        }
        byte[] part = new byte[(int) length];
        if (from + length <= head.capacity()) {
            head.get((int) from, part);
        } else {
            source.fill(ByteBuffer.wrap(part), from);
        }
        return part;
    }
}
