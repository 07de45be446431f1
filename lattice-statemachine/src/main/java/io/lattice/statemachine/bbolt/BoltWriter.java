package io.lattice.statemachine.bbolt;

import static io.lattice.statemachine.bbolt.PageFormat.BUCKET_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.CHECKSUM_AT;
import static io.lattice.statemachine.bbolt.PageFormat.FREELIST;
import static io.lattice.statemachine.bbolt.PageFormat.HEADER_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.LEAF;
import static io.lattice.statemachine.bbolt.PageFormat.MAGIC;
import static io.lattice.statemachine.bbolt.PageFormat.META;
import static io.lattice.statemachine.bbolt.PageFormat.PAGES_AT;
import static io.lattice.statemachine.bbolt.PageFormat.PAGE_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.PAGE_SIZE_AT;
import static io.lattice.statemachine.bbolt.PageFormat.ROOT_AT;
import static io.lattice.statemachine.bbolt.PageFormat.TRANSACTION_AT;
import static io.lattice.statemachine.bbolt.PageFormat.VERSION;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Writes a bbolt database sequentially to a stream. The meta pages at the start of the file refer
/// to its last page, so the contents are traversed twice: first to measure them, then to write
/// them. Only about one page per tree level is held in memory, regardless of the number of records.
///
/// The pages are written in this order:
///
///     0 and 1: meta | 2: freelist | leaves, each branch after its children, bucket by bucket | the leaf that lists the buckets
public final class BoltWriter {
    private static final int FREELIST_PAGE = 2;
    private static final int FIRST_PAGE = 3;

    private final Pages pages;
    private final TreeWriter buckets;
    private @Nullable TreeWriter open;
    private byte[] openName = new byte[0];

    private BoltWriter(@Nullable OutputStream out) {
        this.pages = new Pages(out, FIRST_PAGE);
        this.buckets = new TreeWriter(pages, PageFormat.BUCKET);
    }

    /// Supplies the buckets and records of a database to a [BoltWriter].
    @FunctionalInterface
    public interface Contents {
        /// Passes all contents to the writer, with buckets sorted by name and records sorted by
        /// key. Every call must pass the same contents.
        void writeTo(BoltWriter writer) throws IOException;
    }

    /// The measured layout of a database, which must be known before its meta pages can be written.
    ///
    /// @param root the id of the root page, which lists the buckets
    /// @param pages the total number of pages
    public record Layout(long root, long pages) {
        /// Returns the size of the database in bytes.
        public long bytes() {
            return pages * PAGE_BYTES;
        }
    }

    /// Computes the layout that [#write] needs, without writing anything.
    public static Layout measure(Contents contents) throws IOException {
        return new BoltWriter(null).run(contents);
    }

    /// Writes a database.
    ///
    /// @param layout the result of [#measure] for the same contents
    /// @throws IllegalStateException if the contents produce a different layout than was measured
    public static void write(Contents contents, Layout layout, OutputStream out)
            throws IOException {
        for (int copy = 0; copy < 2; copy++) {
            write(out, meta(layout, copy));
        }
        ByteBuffer freelist = newPages(1);
        PageFormat.putHeader(freelist, FREELIST_PAGE, FREELIST, 0, 0);
        write(out, freelist);
        Layout written = new BoltWriter(out).run(contents);
        if (!written.equals(layout)) {
            throw new IllegalStateException(
                    "internal error: measured " + layout + ", but wrote " + written);
        }
    }

    /// Builds one of the two meta pages. bbolt uses the copy with the higher transaction id, which
    /// here is the first.
    private static ByteBuffer meta(Layout layout, int copy) {
        ByteBuffer page = newPages(1);
        PageFormat.putHeader(page, copy, META, 0, 0);
        page.putInt(HEADER_BYTES, MAGIC)
                .putInt(HEADER_BYTES + 4, VERSION)
                .putInt(PAGE_SIZE_AT, PAGE_BYTES)
                .putLong(ROOT_AT, layout.root)
                .putLong(ROOT_AT + 16, FREELIST_PAGE)
                .putLong(PAGES_AT, layout.pages)
                .putLong(TRANSACTION_AT, 2 - copy);
        page.putLong(CHECKSUM_AT, PageFormat.checksum(page));
        return page;
    }

    private static void write(OutputStream out, ByteBuffer pages) throws IOException {
        out.write(pages.array(), pages.arrayOffset(), pages.capacity());
    }

    static ByteBuffer newPages(int count) {
        return ByteBuffer.allocate(Math.multiplyExact(count, PAGE_BYTES))
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    private Layout run(Contents contents) throws IOException {
        contents.writeTo(this);
        endBucket();
        long root = buckets.end();
        return new Layout(root, pages.next());
    }

    /// Starts the next bucket.
    public void bucket(String name) throws IOException {
        endBucket();
        openName = name.getBytes(StandardCharsets.UTF_8);
        open = new TreeWriter(pages, 0);
    }

    /// Writes the next record of the current bucket. The writer owns both arrays afterwards.
    public void put(byte[] key, byte[] value) throws IOException {
        TreeWriter bucket = open;
        if (bucket == null) {
            throw new IllegalStateException(
                    "internal error: a record comes before the first bucket");
        }
        bucket.put(key, value);
    }

    private void endBucket() throws IOException {
        TreeWriter bucket = open;
        if (bucket == null) {
            return;
        }
        open = null;
        ByteBuffer value;
        if (bucket.isEmpty()) {
            // Root page 0 means an inline bucket. An empty leaf follows in the value.
            value = ByteBuffer.allocate(BUCKET_BYTES + HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            value.putShort(BUCKET_BYTES + PageFormat.KIND_AT, (short) LEAF);
        } else {
            value = ByteBuffer.allocate(BUCKET_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            value.putLong(0, bucket.end());
        }
        buckets.put(openName, value.array());
    }

    /// Assigns consecutive page ids and writes the pages. In the measuring pass it only counts
    /// them.
    static final class Pages {
        private final @Nullable OutputStream out;
        private long next;

        Pages(@Nullable OutputStream out, long first) {
            this.out = out;
            this.next = first;
        }

        /// Returns the id of the next page.
        long next() {
            return next;
        }

        boolean areWritten() {
            return out != null;
        }

        /// Advances by `count` pages without writing them, and returns the id of the first.
        long skip(int count) {
            long first = next;
            next += count;
            return first;
        }

        long write(ByteBuffer made) throws IOException {
            if (out != null) {
                BoltWriter.write(out, made);
            }
            return skip(made.capacity() / PAGE_BYTES);
        }
    }
}
