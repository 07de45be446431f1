package io.lattice.statemachine.bbolt;

import static io.lattice.statemachine.bbolt.PageFormat.BRANCH;
import static io.lattice.statemachine.bbolt.PageFormat.ELEMENT_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.HEADER_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.LEAF;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/// Traverses the B+tree of one bbolt bucket in key order, and validates each page that it reads.
final class TreeReader {
    /// The limit on the tree depth. No valid file can reach it.
    static final int DEPTH_MAX = 64;

    private final Path path;
    private final String of;
    private final Elements sink;
    private byte[] last = new byte[0];
    private boolean begun;

    /// Receives the elements of leaf pages in key order.
    @FunctionalInterface
    interface Elements {
        void accept(byte[] key, byte[] value, boolean isBucket) throws IOException;
    }

    /// Creates a reader for one bucket.
    ///
    /// @param of a description of the bucket for error messages
    TreeReader(Path path, String of, Elements sink) {
        this.path = path;
        this.of = of;
        this.sink = sink;
    }

    void read(BoltFile file, long root) throws IOException {
        Page page = file.page(root, BRANCH | LEAF, of);
        if (page.count() > 0) {
            read(file, page, "page " + root, 0);
        }
    }

    /// Reads a leaf that is in memory, such as one that is stored in its bucket's entry.
    void readInline(ByteBuffer leaf) throws IOException {
        if (leaf.capacity() < HEADER_BYTES || !Page.of(leaf).isLeaf()) {
            throw damaged(of + " has neither pages nor a leaf of its own");
        }
        readLeaf(Page.of(leaf), "the leaf of " + of);
    }

    private void read(BoltFile file, Page page, String name, int depth) throws IOException {
        if (page.count() == 0) {
            throw damaged(name + ", in the middle of " + of + ", is empty");
        }
        if (depth > DEPTH_MAX) {
            throw damaged(of + " has pages that form a cycle");
        }
        if (page.isLeaf()) {
            readLeaf(page, name);
            return;
        }
        long room = room(page, name);
        for (int i = 0; i < page.count(); i++) {
            int element = Page.element(i);
            long child = page.child(i);
            byte[] first =
                    bytes(page, element, page.intAt(element), 0, page.intAt(element + 4), name);
            room = roomBehind(room, first.length, name);
            Page below = file.page(child, BRANCH | LEAF, name);
            if (begun && Arrays.compareUnsigned(last, first) >= 0) {
                throw damaged("the keys in " + name + " are out of order");
            }
            read(file, below, "page " + child, depth + 1);
        }
    }

    /// Returns the number of bytes that a page has available for keys and values.
    private long room(Page page, String name) throws BoltException {
        if (page.isOverfull()) {
            throw damaged(name + " has more entries than room: " + page.count());
        }
        return page.bytes() - HEADER_BYTES - (long) page.count() * ELEMENT_BYTES;
    }

    /// Subtracts an entry's size from the available bytes. Entries must not overlap, because a
    /// small file could otherwise yield any amount of data.
    private long roomBehind(long room, long bytes, String name) throws BoltException {
        if (bytes > room) {
            throw damaged("the entries of " + name + " overlap");
        }
        return room - bytes;
    }

    private void readLeaf(Page page, String name) throws IOException {
        long room = room(page, name);
        for (int i = 0; i < page.count(); i++) {
            int element = Page.element(i);
            int flags = page.intAt(element);
            int offset = page.intAt(element + 4);
            int keyBytes = page.intAt(element + 8);
            byte[] key = bytes(page, element, offset, 0, keyBytes, name);
            byte[] value = bytes(page, element, offset, keyBytes, page.intAt(element + 12), name);
            room = roomBehind(room, (long) key.length + value.length, name);
            if (begun && Arrays.compareUnsigned(last, key) >= 0) {
                throw damaged("the keys in " + name + " are out of order");
            }
            last = key;
            begun = true;
            sink.accept(key, value, (flags & PageFormat.BUCKET) != 0);
        }
    }

    /// Reads the key or the value of an element.
    ///
    /// @param offset the distance from the element to its key
    /// @param skipped the number of bytes to skip from the start of the key
    private byte[] bytes(Page page, int element, int offset, int skipped, int length, String name)
            throws IOException {
        long from = element + (offset & 0xffff_ffffL) + (skipped & 0xffff_ffffL);
        long bytes = length & 0xffff_ffffL;
        if (from + bytes > page.bytes()) {
            throw damaged(
                    "an entry of %s ends at byte %d of %d"
                            .formatted(name, from + bytes, page.bytes()));
        }
        return page.read(from, bytes);
    }

    private BoltException damaged(String what) {
        return BoltException.damaged(path, what);
    }
}
