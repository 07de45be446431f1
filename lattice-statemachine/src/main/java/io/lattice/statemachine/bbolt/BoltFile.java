package io.lattice.statemachine.bbolt;

import static io.lattice.statemachine.bbolt.PageFormat.BUCKET_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.CHECKSUM_AT;
import static io.lattice.statemachine.bbolt.PageFormat.HEADER_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.META_BYTES;
import static io.lattice.statemachine.bbolt.PageFormat.PAGES_AT;
import static io.lattice.statemachine.bbolt.PageFormat.PAGE_SIZE_AT;
import static io.lattice.statemachine.bbolt.PageFormat.ROOT_AT;
import static io.lattice.statemachine.bbolt.PageFormat.TRANSACTION_AT;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads a bbolt database file of any page size. The file must not be modified while it is open.
/// Free pages and any bytes after the last page are ignored.
///
/// The contents of the file are not trusted. Each page must match the reference to it in its
/// parent, and keys must ascend, so that a damaged file cannot cause an endless loop.
public final class BoltFile implements AutoCloseable {
    /// The smallest offset at which to search for the second meta page. The offset varies because
    /// bbolt uses the page size of the system.
    private static final int PAGE_BYTES_MIN = 1 << 10;

    private static final int PAGE_BYTES_MAX = 1 << 16;

    private final Path path;
    private final FileChannel channel;
    private final Meta meta;
    private final SortedMap<String, Bucket> buckets = new TreeMap<>();

    /// The fields of a valid bbolt meta page. The one with the highest transaction id is used.
    private record Meta(int pageBytes, long root, long pages, long transaction) {}

    /// The location of a bucket's B+tree.
    ///
    /// @param root the id of the root page, or 0 if the root is stored in `inline`
    private record Bucket(long root, ByteBuffer inline) {}

    private BoltFile(Path path, FileChannel channel) throws IOException {
        this.path = path;
        this.channel = channel;
        this.meta = findMeta();
        if (channel.size() < meta.pages * meta.pageBytes) {
            throw damaged(
                    "it is cut short: it has %d bytes, and its %d pages take %d"
                            .formatted(channel.size(), meta.pages, meta.pages * meta.pageBytes));
        }
        new TreeReader(
                        path,
                        "its buckets",
                        (key, value, isBucket) -> addBucket(key, value, isBucket))
                .read(this, meta.root);
    }

    /// Opens a database.
    ///
    /// @throws BoltException if the file is not a bbolt database or is truncated
    public static BoltFile open(Path path) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        boolean opened = false;
        try {
            BoltFile file = new BoltFile(path, channel);
            opened = true;
            return file;
        } finally {
            if (!opened) {
                channel.close();
            }
        }
    }

    /// Receives the key-value records of a bucket.
    @FunctionalInterface
    public interface Sink {
        /// Receives one record. The sink owns both arrays afterwards.
        void accept(byte[] key, byte[] value) throws IOException;
    }

    /// Returns the size of the database in bytes, excluding anything after its last page.
    public long bytes() {
        return meta.pages * meta.pageBytes;
    }

    /// Returns the names of the buckets in sorted order.
    public Iterable<String> buckets() {
        return buckets.keySet();
    }

    /// Returns whether a bucket with the given name exists.
    public boolean has(String bucket) {
        return buckets.containsKey(bucket);
    }

    /// Passes the records of a bucket to the sink in key order. Does nothing if the bucket does not
    /// exist.
    ///
    /// @throws BoltException if a damaged page is found
    public void read(String bucket, Sink sink) throws IOException {
        Bucket found = buckets.get(bucket);
        if (found == null) {
            return;
        }
        String name = "bucket " + bucket;
        TreeReader reader =
                new TreeReader(
                        path,
                        name,
                        (key, value, isBucket) -> {
                            if (isBucket) {
                                throw damaged(name + " has a bucket in it");
                            }
                            sink.accept(key, value);
                        });
        if (found.root == 0) {
            reader.readInline(found.inline);
        } else {
            reader.read(this, found.root);
        }
    }

    /// Returns the root page of a bucket, or 0 if it has no page of its own.
    long root(String bucket) {
        Bucket found = buckets.get(bucket);
        return found == null ? 0 : found.root;
    }

    private void addBucket(byte[] key, byte[] value, boolean isBucket) throws BoltException {
        String name = new String(key, StandardCharsets.UTF_8);
        if (!isBucket || value.length < BUCKET_BYTES) {
            throw damaged("the entry " + name + " in its list of buckets is not a bucket");
        }
        ByteBuffer bytes = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
        ByteBuffer inline =
                bytes.slice(BUCKET_BYTES, value.length - BUCKET_BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN);
        buckets.put(name, new Bucket(bytes.getLong(0), inline));
    }

    private Meta findMeta() throws IOException {
        Meta first = meta(0);
        Meta newest = first;
        for (int at = PAGE_BYTES_MIN; at <= PAGE_BYTES_MAX; at *= 2) {
            Meta second = first == null || first.pageBytes == at ? meta(at) : null;
            if (second != null
                    && second.pageBytes == at
                    && (newest == null || second.transaction > newest.transaction)) {
                newest = second;
            }
        }
        if (newest == null) {
            throw new BoltException(
                    "%s is not an etcd snapshot, or is damaged: its %d bytes contain no valid bbolt meta page"
                            .formatted(path, channel.size()));
        }
        return newest;
    }

    /// Returns the meta page that starts at a file offset, or null if there is no valid one.
    private @Nullable Meta meta(long at) throws IOException {
        ByteBuffer page = buffer(HEADER_BYTES + META_BYTES);
        if (!isFilled(page, at)
                || page.getInt(HEADER_BYTES) != PageFormat.MAGIC
                || page.getInt(HEADER_BYTES + 4) != PageFormat.VERSION
                || page.getLong(CHECKSUM_AT) != PageFormat.checksum(page)) {
            return null;
        }
        int pageBytes = page.getInt(PAGE_SIZE_AT);
        long pages = page.getLong(PAGES_AT);
        boolean isSane =
                Integer.bitCount(pageBytes) == 1
                        && pageBytes >= PAGE_BYTES_MIN
                        && pageBytes <= PAGE_BYTES_MAX
                        && pages > 0
                        && pages <= Long.MAX_VALUE / pageBytes;
        return isSane
                ? new Meta(pageBytes, page.getLong(ROOT_AT), pages, page.getLong(TRANSACTION_AT))
                : null;
    }

    /// Returns a page together with its overflow pages.
    ///
    /// @param kinds a bit mask of the page kinds that are allowed
    Page page(long id, int kinds, String of) throws IOException {
        if (id < 2 || id >= meta.pages) {
            throw damaged(
                    "%s refers to page %d, but there are only %d pages"
                            .formatted(of, id, meta.pages));
        }
        ByteBuffer page = filled(id, meta.pageBytes);
        int kind = page.getShort(PageFormat.KIND_AT) & 0xffff;
        if (page.getLong(0) != id || kind == 0 || (kind & kinds) != kind) {
            throw damaged(
                    "page %d, which %s names, says that it is page %d of kind %d"
                            .formatted(id, of, page.getLong(0), kind));
        }
        long count = 1 + (page.getInt(PageFormat.OVERFLOW_AT) & 0xffff_ffffL);
        if (count > meta.pages - id) {
            throw damaged(
                    "page %d claims %d overflow pages, but the file has only %d pages"
                            .formatted(id, count - 1, meta.pages));
        }
        long bytes = count * meta.pageBytes;
        long table = Page.tableBytes(page);
        return new Page(
                table > page.capacity() && table <= bytes ? filled(id, (int) table) : page,
                bytes,
                (target, at) -> fill(target, id, at));
    }

    /// Reads the first bytes of a page.
    private ByteBuffer filled(long id, int bytes) throws IOException {
        ByteBuffer page = buffer(bytes);
        fill(page, id, 0);
        return page;
    }

    private void fill(ByteBuffer target, long id, long at) throws IOException {
        if (!isFilled(target, id * meta.pageBytes + at)) {
            throw damaged("it ends within page " + id);
        }
    }

    private static ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private boolean isFilled(ByteBuffer page, long at) throws IOException {
        while (page.hasRemaining()) {
            if (channel.read(page, at + page.position()) < 0) {
                return false;
            }
        }
        return true;
    }

    private BoltException damaged(String what) {
        return BoltException.damaged(path, what);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
