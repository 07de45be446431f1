package io.lattice.statemachine.query;

import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/// Computes etcd's HashKV for one keyspace (one tenant's key-value store), with exactly etcd's
/// result.
///
/// The hash is the CRC-32C of "key", followed by every record up to the hashed revision, in
/// revision order. Each record is encoded as etcd stores it: an 18-byte or 17-byte revision key
/// (main, '_', sub, 't' on a tombstone) and the marshalled KeyValue.
///
/// A record at or below the compact revision is included only if it is live at the hashed revision.
/// If no key is live at the hashed revision, the records that were live at the compact revision are
/// included instead, because a finished compaction leaves those in etcd. A tombstone exactly at the
/// compact revision is never included.
public final class KeyspaceHash {
    private static final int KEY_BYTES = 17;
    private static final int SUB_AT = 9;
    private static final byte[] SEED = "key".getBytes(StandardCharsets.UTF_8);

    private final KeyReader reader;
    private final long compactRevision;

    /// Records at or below the compact revision are hashed only if they are live at this revision.
    private final long liveAt;

    private final BooleanSupplier stopped;
    private final CRC32C crc = new CRC32C();

    private KeyspaceHash(
            KeyReader reader, long revision, long compactRevision, BooleanSupplier stopped) {
        this.reader = reader;
        this.stopped = stopped;
        this.compactRevision = compactRevision;
        this.liveAt = anyKeyLives(reader, revision) ? revision : compactRevision;
        crc.update(SEED);
    }

    /// Begins the hash of the original from which a keyspace was copied, and which may be compacted further. The copy says which
    /// records are superseded, so no index of the original is needed. The result is the copy's hash only if both are equal.
    public static KeyspaceHash ofOriginal(
            ReadView copy,
            int keyspace,
            long revision,
            long compactRevision,
            BooleanSupplier stopped) {
        return new KeyspaceHash(copy.keyspace(keyspace), revision, compactRevision, stopped);
    }

    /// Adds the next record of the original.
    ///
    /// @param settled whether the original has finished its compaction. Only then can a compacted record that the copy
    /// lacks be told from garbage
    public void addOriginal(KeyChange change, boolean settled) {
        Revision at = PortableChanges.revision(change);
        byte[] key = KeyCodec.current(reader.keyspace(), change.getKey());
        byte[] record = PortableChanges.record(change);
        if (settled
                && at.main() <= compactRevision
                && !change.getDeleted()
                && !reader.isLive(at, key, compactRevision)) {
            include(at, key, record);
        } else {
            var _ = add(at, key, record);
        }
    }

    /// Returns the hash of the records so far.
    public int value() {
        return (int) crc.getValue();
    }

    /// Returns the hash that a keyspace has after a compaction, which must not be below its own.
    public static int of(
            ReadView view,
            int keyspace,
            long revision,
            long compactRevision,
            BooleanSupplier stopped) {
        KeyspaceHash hash =
                new KeyspaceHash(view.keyspace(keyspace), revision, compactRevision, stopped);
        if (revision > 0) {
            view.passChanges(keyspace, 0, revision, hash::add);
        }
        return hash.value();
    }

    static HashKVResponse compute(
            ReadView view,
            int keyspace,
            long requested,
            ResponseHeaders headers,
            BooleanSupplier stopped) {
        KeyReader reader = view.keyspace(keyspace);
        long revision = requested == 0 ? reader.revision() : requested;
        return HashKVResponse.newBuilder()
                .setHeader(headers.at(reader.revision()))
                .setHash(of(view, keyspace, revision, reader.compactRevision(), stopped))
                .setCompactRevision(reader.compactRevision())
                .setHashRevision(revision)
                .build();
    }

    private static boolean anyKeyLives(KeyReader reader, long revision) {
        if (revision <= 0) {
            // This revision precedes the first write, and must not be read once it is compacted.
            return false;
        }
        boolean[] any = {false};
        reader.scan(
                KeyRange.all(reader.keyspace()),
                revision,
                (key, record) -> {
                    any[0] = true;
                    return false;
                });
        return any[0];
    }

    private boolean add(Revision revision, byte[] key, byte[] record) {
        if (stopped.getAsBoolean()) {
            throw new ReadStoppedException();
        }
        boolean deletion = RecordCodec.isTombstone(record);
        if (revision.main() <= compactRevision
                && (deletion || !reader.isLive(revision, key, liveAt))) {
            return true;
        }
        include(revision, key, record);
        return true;
    }

    private void include(Revision revision, byte[] key, byte[] record) {
        boolean deletion = RecordCodec.isTombstone(record);
        addRevision(revision, deletion);
        KeyValue stored =
                deletion
                        ? KeyValue.newBuilder().setKey(RecordCodec.userKey(key)).build()
                        : RecordCodec.toKeyValue(key, record);
        crc.update(stored.toByteArray());
    }

    private void addRevision(Revision revision, boolean deletion) {
        byte[] bytes = new byte[deletion ? KEY_BYTES + 1 : KEY_BYTES];
        KeyCodec.putLong(bytes, 0, revision.main());
        bytes[Long.BYTES] = '_';
        KeyCodec.putLong(bytes, SUB_AT, revision.sub());
        if (deletion) {
            bytes[KEY_BYTES] = 't';
        }
        crc.update(bytes);
    }
}
