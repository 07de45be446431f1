package io.lattice.statemachine.bbolt;

import static io.lattice.statemachine.bbolt.PageFormat.PAGE_BYTES;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives the database that a [BoltWriter] writes, and passes the records of one bucket to a sink as they
/// arrive. All other pages go to a sparse file, which [BoltFile] can open.
///
/// A database names its buckets only in its last page. The filter therefore guesses from the keys of a leaf
/// whether it belongs to the bucket, and [#tookExactly] checks that guess afterwards.
///
/// After a malformed page, the filter ignores the rest of the stream. The stream's source can then still
/// verify its checksum, which describes a damage better.
public final class LeafFilter extends OutputStream {
    private static final Logger LOG = LoggerFactory.getLogger(LeafFilter.class);

    private final Path path;
    private final FileChannel file;
    private final Predicate<byte[]> isWanted;
    private final BoltFile.Sink sink;

    /// The leaves that went to the sink.
    private final BitSet taken = new BitSet();

    /// The page that is arriving, with its overflow pages.
    private ByteBuffer page = BoltWriter.newPages(1);

    private int id;

    /// The last leaf that had a record for the file.
    private int kept = -1;

    private boolean malformed;

    /// Creates a filter, and replaces the file at a path.
    ///
    /// @param isWanted tells whether a key looks like one of the bucket
    public LeafFilter(Path path, Predicate<byte[]> isWanted, BoltFile.Sink sink)
            throws IOException {
        this.path = path;
        this.isWanted = isWanted;
        this.sink = sink;
        this.file =
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int copied = 0;
        while (copied < length && !malformed) {
            int count = Math.min(length - copied, page.remaining());
            page.put(bytes, offset + copied, count);
            copied += count;
            if (!page.hasRemaining()) {
                growOrPass();
            }
        }
    }

    private void growOrPass() throws IOException {
        long pages = 1 + Integer.toUnsignedLong(page.getInt(PageFormat.OVERFLOW_AT));
        if (page.getLong(0) != id
                || pages * PAGE_BYTES > Math.min(Page.ENTRY_BYTES_MAX, Integer.MAX_VALUE)
                || id + pages > Integer.MAX_VALUE) {
            malformed = true;
        } else if (page.capacity() < pages * PAGE_BYTES) {
            page = BoltWriter.newPages((int) pages).put(page.flip());
        } else {
            pass(page.flip());
            id += (int) pages;
            page = pages == 1 ? page.clear() : BoltWriter.newPages(1);
        }
    }

    private void pass(ByteBuffer whole) throws IOException {
        if (Page.of(whole).isLeaf()) {
            try {
                new TreeReader(path, "a bucket", this::offer).readInline(whole);
            } catch (BoltException e) {
                LOG.debug("page {} cannot be read as it arrives", id, e);
                malformed = true;
            }
        }
        while (!taken.get(id) && whole.hasRemaining()) {
            file.write(whole, (long) id * PAGE_BYTES + whole.position());
        }
    }

    private void offer(byte[] key, byte[] value, boolean isBucket) throws IOException {
        if (!isBucket && isWanted.test(key)) {
            taken.set(id);
            sink.accept(key, value);
        } else {
            kept = id;
        }
        malformed |= kept == id && taken.get(id);
    }

    /// Returns whether the sink got all records of a bucket in their order, and no others. If not, the caller
    /// has to discard them, and read the database as a whole file.
    public boolean tookExactly(String bucket) throws IOException {
        if (malformed) {
            return false;
        }
        try (BoltFile rest = BoltFile.open(path)) {
            if (!taken.isEmpty()) {
                return leafAfter(rest, rest.root(bucket), taken.nextSetBit(0), 0) < 0;
            }
            boolean[] empty = {true};
            rest.read(bucket, (_, _) -> empty[0] = false);
            return empty[0];
        } catch (BoltException e) {
            LOG.debug("the leaves that were taken are not those of bucket {}", bucket, e);
            return false;
        }
    }

    /// Matches a subtree with the taken leaves from one on. Returns the next of those, or -1 after the last.
    private int leafAfter(BoltFile rest, long subtree, int first, int depth) throws IOException {
        if (first >= 0 && subtree == first) {
            return taken.nextSetBit(first + 1);
        }
        Page branch = rest.page(subtree, PageFormat.BRANCH, "a branch");
        if (branch.count() == 0 || branch.isOverfull() || depth > TreeReader.DEPTH_MAX) {
            throw BoltException.damaged(path, "page " + subtree + " is not a valid branch");
        }
        int next = first;
        for (int i = 0; i < branch.count(); i++) {
            next = leafAfter(rest, branch.child(i), next, depth + 1);
        }
        return next;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
