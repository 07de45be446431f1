package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// The history in a local copy of a backup. It is valid as long as the copy's view is open.
final class BackupHistory implements KeyHistory {
    /// The size at which a scan of the copy pauses.
    private static final int PAGE_BYTES = 1 << 20;

    private final ReadView view;
    private final int keyspace;

    BackupHistory(ReadView view, int keyspace) {
        this.view = view;
        this.keyspace = keyspace;
    }

    @Override
    public Sequence<KeyValue> keysAt(Prefix prefix, long revision) {
        return new Pages<>() {
            private KeyRange rest = rangeOf(prefix);

            @Override
            void readPage() {
                view.passKeys(
                        rest,
                        revision,
                        (key, record) -> {
                            rest = rest.behind(key);
                            return add(
                                    RecordCodec.toKeyValue(key, record),
                                    key.length + record.length);
                        });
            }
        };
    }

    @Override
    public long count(Prefix prefix, long revision) {
        return view.keyspace(keyspace).count(rangeOf(prefix), revision);
    }

    @Override
    public Sequence<KeyValue> changedBy(Prefix prefix, long revision) {
        KeyRange range = rangeOf(prefix);
        return new Pages<>() {
            private int nextSub;
            private byte[] lastKey = new byte[0];

            @Override
            void readPage() {
                view.scanRevision(
                        keyspace,
                        revision,
                        nextSub,
                        lastKey,
                        (sub, change) -> {
                            nextSub = sub + 1;
                            lastKey = change.key();
                            return !range.contains(lastKey)
                                    || add(keyValueOf(change), change.bytes());
                        });
            }
        };
    }

    private static KeyValue keyValueOf(Change change) {
        return change.isDeletion()
                ? KeyValue.newBuilder().setKey(change.userKey()).build()
                : RecordCodec.toKeyValue(change.key(), change.record());
    }

    /// Reads each key only when it is asked for, so that large values are not in memory together.
    @Override
    public Found find(List<ByteString> keys, long revision) {
        KeyReader reader = view.keyspace(keyspace);
        return key -> {
            byte[] stored = KeyCodec.current(keyspace, key);
            byte[] record = reader.get(stored, revision);
            return record == null ? null : RecordCodec.toKeyValue(stored, record);
        };
    }

    private KeyRange rangeOf(Prefix prefix) {
        return KeyRange.of(keyspace, prefix.start(), prefix.end());
    }

    /// Turns a scan that can be resumed into a sequence.
    private abstract static class Pages<T> implements Sequence<T> {
        private final Queue<T> page = new ArrayDeque<>();
        private long bytes;

        /// Continues the scan until [#add] returns false, or until nothing is left.
        abstract void readPage();

        /// Adds an item to the page, and returns whether there is room for more.
        boolean add(T item, int size) {
            page.add(item);
            bytes += size;
            return bytes < PAGE_BYTES;
        }

        @Override
        public @Nullable T next() {
            if (page.isEmpty()) {
                bytes = 0;
                readPage();
            }
            return page.poll();
        }
    }
}
