package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.txn.RangeReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Produces the key-values of a large Range request in an order other than ascending key order,
/// with bounded memory.
///
/// It keeps only each key and the field to sort by, for as many keys as fit the memory limit. Once
/// those key-values have been returned, it scans the range again to select the next ones.
///
/// A sort by value keeps whole values in memory, so sorting large values takes many passes.
final class SortedRange implements RangeSource {
    /// Limit on the passes over the range. More would occupy a thread for minutes.
    private static final int PASSES_MAX = 64;

    /// Heap overhead of an entry and its arrays, excluding their content.
    private static final int OVERHEAD_BYTES = 120;

    private static final Comparator<Entry> BY_KEY = (a, b) -> Arrays.compareUnsigned(a.key, b.key);

    private final KeyReader reader;
    private final RangeRequest request;
    private final long revision;
    private final KeyRange range;
    private final Comparator<Entry> order;
    private final long heldBytesMax;
    private final ArrayDeque<Entry> chosen = new ArrayDeque<>();
    private long count;
    private boolean more;
    private long bytes;
    private final long total;
    private long left;
    private @Nullable Entry last;

    /// A key with the data that determines its position in the sort order.
    private static final class Entry {
        private final byte[] key;

        /// The revision or version to sort by; 0 for other sort targets.
        private final long rank;

        /// The value to sort by; empty for other sort targets.
        private final ByteString value;

        /// The encoded size of the key-value in the response.
        private final int bytes;

        Entry(byte[] key, long rank, ByteString value, int bytes) {
            this.key = key;
            this.rank = rank;
            this.value = value;
            this.bytes = bytes;
        }

        private long held() {
            return (long) OVERHEAD_BYTES + key.length + value.size();
        }
    }

    SortedRange(KeyReader reader, RangeRequest request, long heldBytesMax) {
        this.reader = reader;
        this.request = request;
        this.revision = RangeReader.revisionOf(reader, request);
        this.range = RangeReader.rangeOf(reader, request);
        this.order = order(request);
        this.heldBytesMax = heldBytesMax;
        measure();
        this.total = left;
    }

    /// Returns the sort order. Ties are in ascending key order, even in a descending sort.
    private static Comparator<Entry> order(RangeRequest request) {
        Comparator<Entry> target =
                switch (request.getSortTarget()) {
                    case KEY, UNRECOGNIZED -> BY_KEY;
                    case VERSION, CREATE, MOD -> Comparator.comparingLong(entry -> entry.rank);
                    case VALUE ->
                            Comparator.comparing(
                                    entry -> entry.value,
                                    ByteString.unsignedLexicographicalComparator());
                };
        boolean descending = request.getSortOrder() == SortOrder.DESCEND;
        return (descending ? target.reversed() : target).thenComparing(BY_KEY);
    }

    private void measure() {
        long limit = RangeSource.limitOf(request);
        Choice first = new Choice(null, limit);
        long[] held = {0};
        long[] passing = {0};
        count =
                scan(entry -> {
                    passing[0]++;
                    bytes += entry.bytes;
                    held[0] += entry.held();
                    first.offer(entry);
                });
        if (count == RangeReader.fetchLimit(request)) {
            count = reader.count(range, revision);
        }
        more = passing[0] > limit;
        left = Math.min(passing[0], limit);
        double passes = (double) held[0] * left / Math.max(1, passing[0]) / heldBytesMax;
        if (passes > PASSES_MAX) {
            throw new ResponseTooLargeException(
                    "lattice: sorting this range needs %d MiB, which exceeds the limit of %d MiB. Request a smaller range, or sort by key."
                            .formatted(held[0] >> 20, (PASSES_MAX * heldBytesMax) >> 20));
        }
        chosen.addAll(first.sorted());
        if (more) {
            bytes = bytesOfChosen();
        }
    }

    /// Returns the encoded size of the key-values that are within the request's limit.
    private long bytesOfChosen() {
        long sum = 0;
        long toCome = left;
        List<Entry> batch = List.copyOf(chosen);
        while (true) {
            for (Entry entry : batch) {
                sum += entry.bytes;
            }
            toCome -= batch.size();
            if (toCome == 0) {
                return sum;
            }
            batch = choose(batch.getLast(), toCome);
        }
    }

    /// Passes the candidates for sorting to `taker`, and returns the number of keys scanned.
    private long scan(Consumer<Entry> taker) {
        long fetchLimit = RangeReader.fetchLimit(request);
        long[] seen = {0};
        RangeReader.scan(
                reader,
                request,
                range,
                (key, record) -> {
                    seen[0]++;
                    if (RangeReader.passes(record, request)) {
                        taker.accept(entry(key, record));
                    }
                    return seen[0] != fetchLimit;
                });
        return seen[0];
    }

    private Entry entry(byte[] key, byte[] record) {
        long rank =
                switch (request.getSortTarget()) {
                    case VERSION -> RecordCodec.version(record);
                    case CREATE -> RecordCodec.createRevision(record);
                    case MOD -> RecordCodec.modRevision(record);
                    case KEY, VALUE, UNRECOGNIZED -> 0;
                };
        return new Entry(
                key,
                rank,
                request.getSortTarget() == SortTarget.VALUE
                        ? RecordCodec.value(record)
                        : ByteString.EMPTY,
                RangeSource.bytesOf(key, record, request));
    }

    /// Returns the first entries that sort after `after`, if it is given: at most `most`, within
    /// the memory limit.
    private List<Entry> choose(@Nullable Entry after, long most) {
        Choice choice = new Choice(after, most);
        var _ = scan(choice::offer);
        return choice.sorted();
    }

    /// Keeps the offered entries that sort first, up to a count limit and the memory limit.
    private final class Choice {
        private final @Nullable Entry after;
        private final long most;
        private final PriorityQueue<Entry> kept = new PriorityQueue<>(order.reversed());
        private long held;

        /// Whether an entry was dropped. After that, entries that sort after the last kept one must
        /// be rejected.
        private boolean full;

        Choice(@Nullable Entry after, long most) {
            this.after = after;
            this.most = most;
        }

        void offer(Entry entry) {
            if (after != null && order.compare(entry, after) <= 0) {
                return;
            }
            if (full && order.compare(entry, kept.element()) > 0) {
                return;
            }
            kept.add(entry);
            held += entry.held();
            while (kept.size() > most || (held > heldBytesMax && kept.size() > 1)) {
                held -= kept.remove().held();
                full = true;
            }
        }

        List<Entry> sorted() {
            List<Entry> sorted = new ArrayList<>(kept);
            sorted.sort(order);
            return sorted;
        }
    }

    @Override
    public long count() {
        return count;
    }

    @Override
    public boolean more() {
        return more;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public boolean hasNext() {
        return left > 0;
    }

    @Override
    public List<KeyValue> next(long bytesMax) {
        List<KeyValue> made = new ArrayList<>();
        long size = 0;
        while (left > 0 && size < bytesMax) {
            if (chosen.isEmpty()) {
                chosen.addAll(choose(last, left));
            }
            Entry entry = chosen.remove();
            byte[] record = reader.get(entry.key, revision);
            if (record == null) {
                throw new IllegalStateException("a view of the store has changed: a key is gone");
            }
            made.add(RangeReader.keyValue(entry.key, record, request));
            size += entry.bytes;
            last = entry;
            left--;
        }
        return made;
    }

    @Override
    public void rewind() {
        chosen.clear();
        last = null;
        left = total;
    }
}
