package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.DamagedStoreException;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Hashes a replica's stored data one bounded part at a time, so that replicas can be compared for
/// divergence. Hashing a part reads only that part, so the cost is proportional to its size. In
/// contrast, [KeyspaceHash], which matches etcd's HashKV, reads all data.
///
/// At or below the compact revision, replicas may legitimately differ. Every replica has the
/// changes that survive compaction: the puts that are live at the compact revision. A replica that
/// has not finished compacting has other changes too. An *exact* hash skips those, at the cost of
/// one lookup for each put at or below the compact revision. A hash that is not exact includes
/// them, so it can differ between healthy replicas.
public final class DataHash {
    private static final ByteString TO_THE_END = ByteString.copyFrom(new byte[1]);

    private final KeyReader reader;
    private final boolean exact;
    private final int recordsMax;
    private final long bytesMax;
    private final CRC32C crc = new CRC32C();
    private final byte[] number = new byte[Long.BYTES];
    private int records;
    private long bytes;

    /// The key at which hashing stopped because a limit was reached.
    private @Nullable ByteString endKey;

    private long endChange;
    private long lastChange = -1;

    private DataHash(KeyReader reader, boolean exact, int recordsMax, long bytesMax) {
        this.reader = reader;
        this.exact = exact;
        this.recordsMax = recordsMax;
        this.bytesMax = bytesMax;
    }

    /// The hash of one part of the data, and where to continue.
    ///
    /// @param part the part that was hashed: the requested part, or a prefix of it
    /// @param rest the part to hash next, or null if nothing is left. The last key is followed by
    ///     all changes up to the hashed revision
    public record Hashed(DataPart part, @Nullable DataPart rest, int hash) {}

    /// Hashes a whole part. Returns empty if the part exceeds the limits, or if the users and roles
    /// are at another auth revision than the part names. The limits are needed because a part that
    /// is small on a replica that has finished compacting can have any number of changes on one
    /// that has not.
    ///
    /// @param revision the revision to hash at; it must be neither newer than the view (the
    ///     snapshot being read) nor compacted in it
    public static OptionalInt of(
            ReadView view,
            int keyspace,
            long revision,
            DataPart part,
            boolean exact,
            int recordsMax,
            long bytesMax) {
        Hashed hashed = beginning(view, keyspace, revision, part, exact, recordsMax, bytesMax);
        return hashed.part().equals(part) ? OptionalInt.of(hashed.hash()) : OptionalInt.empty();
    }

    /// Hashes some keys of a keyspace that is moving in, like [#of]. Also returns empty if the copy lacks
    /// that history. A superseded mover may ask after the copy was erased, compacted or begun again.
    public static OptionalInt ofCopy(
            ReadView view,
            int keyspace,
            long revision,
            DataPart.Keys keys,
            int recordsMax,
            long bytesMax) {
        try {
            return of(view, keyspace, revision, keys, false, recordsMax, bytesMax);
        } catch (DamagedStoreException lacking) {
            // The mover then finds that its turn is over, or fails the move because the copy
            // differs.
            return OptionalInt.empty();
        }
    }

    /// Hashes the longest prefix of a part that fits the limits. The prefix has at least one
    /// record. The changes of one revision are never split, and neither are the users and roles.
    ///
    /// @param revision as in [#of]
    public static Hashed beginning(
            ReadView view,
            int keyspace,
            long revision,
            DataPart part,
            boolean exact,
            int recordsMax,
            long bytesMax) {
        DataHash hash = new DataHash(view.keyspace(keyspace), exact, recordsMax, bytesMax);
        return switch (part) {
            case DataPart.Users _ -> hash.addUsers(view.auth(keyspace));
            case DataPart.Keys keys -> hash.addKeys(view, keys, revision);
            case DataPart.Changes changes -> hash.addChanges(view, changes, revision);
        };
    }

    private Hashed hashed(DataPart part, @Nullable DataPart rest) {
        return new Hashed(part, rest, (int) crc.getValue());
    }

    private Hashed addUsers(AuthState auth) {
        add(auth.revision());
        add(auth.enabled() ? 1 : 0);
        auth.users().forEach(user -> add(user.getName().toByteArray(), user.toByteArray()));
        auth.roles().forEach(role -> add(role.getName().toByteArray(), role.toByteArray()));
        return hashed(
                new DataPart.Users(auth.revision()),
                new DataPart.Keys(ByteString.EMPTY, ByteString.EMPTY));
    }

    private Hashed addKeys(ReadView view, DataPart.Keys part, long revision) {
        ByteString end = part.end().isEmpty() ? TO_THE_END : part.end();
        view.passKeys(
                KeyRange.of(reader.keyspace(), part.first(), end),
                revision,
                (key, record) -> {
                    if (isFull()) {
                        endKey = ByteString.copyFrom(RecordCodec.userKey(key).toByteArray());
                        return false;
                    }
                    add(key, record);
                    return true;
                });
        ByteString stopped = endKey;
        return stopped == null
                ? hashed(part, new DataPart.Changes(0, revision + 1))
                : hashed(
                        new DataPart.Keys(part.first(), stopped),
                        new DataPart.Keys(stopped, part.end()));
    }

    private Hashed addChanges(ReadView view, DataPart.Changes part, long revision) {
        long end = Math.min(part.end(), revision + 1);
        endChange = end;
        if (part.first() < endChange) {
            view.passChanges(reader.keyspace(), part.first(), endChange - 1, this::addChange);
        }
        return hashed(
                new DataPart.Changes(part.first(), endChange),
                endChange == end ? null : new DataPart.Changes(endChange, end));
    }

    private boolean addChange(Revision at, byte[] key, byte[] record) {
        if (isFull() && at.main() != lastChange) {
            endChange = at.main();
            return false;
        }
        lastChange = at.main();
        if (!exact || hasToBeThere(at, key, record)) {
            add(at.main());
            add(at.sub());
            add(key, record);
        } else {
            records++;
        }
        return true;
    }

    private boolean hasToBeThere(Revision at, byte[] key, byte[] record) {
        long compacted = reader.compactRevision();
        if (at.main() > compacted) {
            return true;
        }
        byte[] live = RecordCodec.isTombstone(record) ? null : reader.get(key, compacted);
        return live != null
                && RecordCodec.modRevision(live) == at.main()
                && RecordCodec.modSub(live) == at.sub();
    }

    private boolean isFull() {
        return records >= recordsMax || bytes >= bytesMax;
    }

    private void add(byte[] key, byte[] record) {
        add(((long) key.length << Integer.SIZE) | record.length);
        crc.update(key);
        crc.update(record);
        records++;
        bytes += key.length + record.length;
    }

    private void add(long value) {
        KeyCodec.putLong(number, 0, value);
        crc.update(number);
    }
}
