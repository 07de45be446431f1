package io.lattice.statemachine.bbolt;

import static io.lattice.statemachine.bbolt.PageFormat.BRANCH;
import static io.lattice.statemachine.bbolt.PageFormat.ELEMENT_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.HEADER_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.LEAF;
import static io.lattice.statemachine.bbolt.PageFormat.PAGE_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Writes the B+tree of one bbolt bucket from the leaves up, each branch page after its children.
///
/// Every branch has at least two children, whatever the number and the sizes of the keys, because
/// bbolt panics when it rebalances a node that has no sibling. If a page cannot hold its minimum
/// number of elements, it continues in overflow pages.
final class TreeWriter {
    private static final int ROOM = PAGE_BYTES - HEADER_BYTES;
    private static final int CHILDREN_MIN = 2;

    private final BoltWriter.Pages pages;
    private final int elementFlags;
    private final List<byte[]> keys = new ArrayList<>();
    private final List<byte[]> values = new ArrayList<>();
    private int used;

    /// For each level of branches, from the lowest, the pages that have no parent yet.
    private final List<List<Child>> levels = new ArrayList<>();

    private byte[] last = new byte[0];

    /// A page that has been written, with the lowest key in its subtree.
    private static final class Child {
        private final byte[] firstKey;
        private final long page;

        Child(byte[] firstKey, long page) {
            this.firstKey = firstKey;
            this.page = page;
        }
    }

    /// Creates a writer for one tree.
    ///
    /// @param elementFlags the flags to set on every leaf element
    TreeWriter(BoltWriter.Pages pages, int elementFlags) {
        this.pages = pages;
        this.elementFlags = elementFlags;
    }

    boolean isEmpty() {
        return keys.isEmpty() && levels.isEmpty();
    }

    void put(byte[] key, byte[] value) throws IOException {
        if (Arrays.compareUnsigned(last, key) >= 0) {
            throw new IllegalArgumentException(
                    "internal error: the key %s comes behind %s"
                            .formatted(Arrays.toString(key), Arrays.toString(last)));
        }
        last = key;
        int bytes = Math.addExact(ELEMENT_BYTES + key.length, value.length);
        if (!keys.isEmpty() && used > ROOM - bytes) {
            endLeaf();
        }
        keys.add(key);
        values.add(value);
        used += bytes;
    }

    /// Writes the remaining pages and returns the page of the root.
    long end() throws IOException {
        if (levels.isEmpty()) {
            return writeLeaf();
        }
        endLeaf();
        for (int level = 0; level < levels.size() - 1; level++) {
            addChild(level + 1, writeBranch(levels.get(level)));
        }
        return writeBranch(levels.getLast()).page;
    }

    private void endLeaf() throws IOException {
        byte[] first = keys.getFirst();
        long page = writeLeaf();
        keys.clear();
        values.clear();
        used = 0;
        addChild(0, new Child(first, page));
    }

    private long writeLeaf() throws IOException {
        int count = Math.ceilDiv(Math.addExact(HEADER_BYTES, used), PAGE_BYTES);
        if (!pages.areWritten()) {
            return pages.skip(count);
        }
        ByteBuffer page = BoltWriter.newPages(count);
        PageFormat.putHeader(page, pages.next(), LEAF, keys.size(), count - 1);
        int element = HEADER_BYTES;
        int at = HEADER_BYTES + ELEMENT_BYTES * keys.size();
        for (int i = 0; i < keys.size(); i++) {
            byte[] key = keys.get(i);
            byte[] value = values.get(i);
            page.putInt(element, elementFlags)
                    .putInt(element + 4, at - element)
                    .putInt(element + 8, key.length)
                    .putInt(element + 12, value.length);
            page.put(at, key).put(at + key.length, value);
            element += ELEMENT_BYTES;
            at += key.length + value.length;
        }
        return pages.write(page);
    }

    /// Adds a child to a level, and writes a branch once the level's children exceed a page. The
    /// last children are held back, so that the last branch of the level has enough of them.
    private void addChild(int level, Child child) throws IOException {
        if (level == levels.size()) {
            levels.add(new ArrayList<>());
        }
        List<Child> children = levels.get(level);
        children.add(child);
        if (children.size() >= 2 * CHILDREN_MIN && branchBytes(children) > PAGE_BYTES) {
            List<Child> written = children.subList(0, children.size() - CHILDREN_MIN);
            Child branch = writeBranch(written);
            written.clear();
            addChild(level + 1, branch);
        }
    }

    private static int branchBytes(List<Child> children) {
        int bytes = HEADER_BYTES;
        for (Child child : children) {
            bytes = Math.addExact(bytes, ELEMENT_BYTES + child.firstKey.length);
        }
        return bytes;
    }

    private Child writeBranch(List<Child> children) throws IOException {
        byte[] firstKey = children.getFirst().firstKey;
        int count = Math.ceilDiv(branchBytes(children), PAGE_BYTES);
        if (!pages.areWritten()) {
            return new Child(firstKey, pages.skip(count));
        }
        ByteBuffer page = BoltWriter.newPages(count);
        PageFormat.putHeader(page, pages.next(), BRANCH, children.size(), count - 1);
        int element = HEADER_BYTES;
        int at = HEADER_BYTES + ELEMENT_BYTES * children.size();
        for (Child child : children) {
            page.putInt(element, at - element)
                    .putInt(element + 4, child.firstKey.length)
                    .putLong(element + 8, child.page);
            page.put(at, child.firstKey);
            element += ELEMENT_BYTES;
            at += child.firstKey.length;
        }
        return new Child(firstKey, pages.write(page));
    }
}
