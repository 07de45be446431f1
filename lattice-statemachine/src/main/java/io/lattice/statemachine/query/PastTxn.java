package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Replays a committed `WriteTxn` read-only, to reconstruct the state that each of its operations
/// saw.
///
/// The state before the transaction is read from the MVCC history. The replayed writes are overlaid
/// in memory: a put keeps its value only if the request contains that value, and a deletion is kept
/// as a key range. Used by one thread at a time.
final class PastTxn {
    private final KeyReader reader;
    private final long before;
    private final TreeMap<byte[], Put> puts = new TreeMap<>(Arrays::compareUnsigned);
    private final List<Deletion> deletions = new ArrayList<>();
    private int steps;
    private boolean changed;

    /// A replayed put. There is at most one per key, because etcd rejects a transaction that puts a
    /// key twice.
    ///
    /// @param record the written record; only its header if the key keeps the value that it had
    ///     before the transaction
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Put(int step, byte[] record, boolean keepsValue) {}

    private record Deletion(int step, KeyRange range) {}

    /// Starts a replay.
    ///
    /// @param reader reads a state later than the transaction
    /// @param before the newest revision before the transaction; must not be compacted
    PastTxn(KeyReader reader, long before) {
        this.reader = reader;
        this.before = before;
    }

    /// Returns a reader of the state that the next operation sees. Later operations do not affect
    /// it.
    KeyReader now() {
        return new Moment(steps, changed ? before + 1 : before);
    }

    /// Replays `WriteTxn.put`.
    void put(byte[] key, ByteString value, long lease) {
        byte[] old = get(key);
        put(
                key,
                old == null
                        ? RecordCodec.encode(before + 1, at(), 1, lease, value)
                        : RecordCodec.encode(
                                RecordCodec.createRevision(old),
                                at(),
                                RecordCodec.version(old) + 1,
                                lease,
                                value),
                false);
    }

    /// Replays `WriteTxn.putUnchangedValue`.
    void putUnchangedValue(byte[] key, long lease) {
        byte[] old = get(key);
        if (old == null) {
            throw new IllegalStateException("a committed put has kept the value of no key");
        }
        put(
                key,
                RecordCodec.encode(
                        RecordCodec.createRevision(old),
                        at(),
                        RecordCodec.version(old) + 1,
                        lease,
                        ByteString.EMPTY),
                true);
    }

    private byte @Nullable [] get(byte[] key) {
        KeyReader now = now();
        return now.get(key, now.revision());
    }

    /// Returns the transaction's revision. The sub-revision is 0, because no response exposes it.
    private Revision at() {
        return new Revision(before + 1, 0);
    }

    private void put(byte[] key, byte[] record, boolean keepsValue) {
        puts.put(key, new Put(steps++, record, keepsValue));
        changed = true;
    }

    private byte[] whole(byte[] key, Put put) {
        if (!put.keepsValue) {
            return put.record;
        }
        return RecordCodec.encodeWithValueOf(
                Objects.requireNonNull(reader.get(key, before)),
                RecordCodec.createRevision(put.record),
                at(),
                RecordCodec.version(put.record),
                RecordCodec.lease(put.record));
    }

    /// Replays `WriteTxn.delete`.
    ///
    /// @param count the number of keys in the range
    void delete(KeyRange range, long count) {
        deletions.add(new Deletion(steps++, range));
        changed |= count > 0;
    }

    /// Reads the state between two operations of the replayed transaction.
    private final class Moment implements KeyReader {
        private final int step;
        private final long revision;

        Moment(int step, long revision) {
            this.step = step;
            this.revision = revision;
        }

        @Override
        public int keyspace() {
            return reader.keyspace();
        }

        @Override
        public long revision() {
            return revision;
        }

        @Override
        public long compactRevision() {
            return reader.compactRevision();
        }

        @Override
        public byte @Nullable [] get(byte[] key, long at) {
            if (at < revision) {
                return reader.get(key, at);
            }
            Put put = putOf(key);
            if (isDeleted(key, put == null ? -1 : put.step)) {
                return null;
            }
            return put == null ? reader.get(key, before) : whole(key, put);
        }

        private @Nullable Put putOf(byte[] key) {
            Put put = puts.get(key);
            return put == null || put.step >= step ? null : put;
        }

        private boolean isDeleted(byte[] key, int after) {
            for (Deletion deletion : deletions) {
                if (deletion.step > after && deletion.step < step && deletion.range.contains(key)) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public void scan(KeyRange range, long at, KeyReader.Sink sink) {
            if (at < revision || step == 0) {
                reader.scan(range, Math.min(at, before), sink);
                return;
            }
            if (range.isSingle()) {
                byte[] record = get(range.lower(), at);
                if (record != null) {
                    sink.accept(range.lower(), record);
                }
                return;
            }
            if (range.isEmpty()) {
                return;
            }
            byte[][] next = {range.lower()};
            boolean[] more = {true};
            reader.scan(
                    range,
                    before,
                    (key, record) -> {
                        more[0] =
                                scanPuts(next[0], key, sink)
                                        && (putOf(key) != null
                                                || isDeleted(key, -1)
                                                || sink.accept(key, record));
                        next[0] = key;
                        return more[0];
                    });
            if (more[0]) {
                var _ = scanPuts(next[0], range.upper(), sink);
            }
        }

        /// Passes the keys put in `[from, to)` to the sink. Returns false if the sink stopped the
        /// scan.
        private boolean scanPuts(byte[] from, byte[] to, KeyReader.Sink sink) {
            for (byte[] key : puts.subMap(from, true, to, false).keySet()) {
                byte[] record = putOf(key) == null ? null : get(key, revision);
                if (record != null && !sink.accept(key, record)) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public long count(KeyRange range, long at) {
            if (at < revision || step == 0) {
                return reader.count(range, Math.min(at, before));
            }
            long[] count = {0};
            scan(
                    range,
                    at,
                    (_, _) -> {
                        count[0]++;
                        return true;
                    });
            return count[0];
        }
    }
}
