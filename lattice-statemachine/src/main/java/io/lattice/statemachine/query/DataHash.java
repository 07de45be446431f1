package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Hashes what replicas store, part by part, to find out whether it is the same. Reading goes on from where it is, so a part
/// costs in proportion to its size; [KeyspaceHash], which equals etcd's, reads everything.
///
/// Of the changes at or below the compact revision, those are there on every replica that a compaction leaves: puts that live
/// there. One that hasn't finished its compaction has more. An exact hash leaves them out, which takes a look-up for each
/// such change.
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

    /// Where it ended because it was full.
    private @Nullable ByteString endKey;

    private long endChange;
    private long lastChange = -1;

    private DataHash(KeyReader reader, boolean exact, int recordsMax, long bytesMax) {
        this.reader = reader;
        this.exact = exact;
        this.recordsMax = recordsMax;
        this.bytesMax = bytesMax;
    }

    /// A hash.
    ///
    /// @param part what it is of: what was asked for, or the beginning of it
    /// @param rest what comes next, null if that was all. All changes up to now follow the last key
    public record Hashed(DataPart part, @Nullable DataPart rest, int hash) {}

    /// Hashes a part whole; nothing if that exceeds the bounds, or if users and roles have another auth revision. What is little where a compaction is done may be any number of changes
    /// where it isn't.
    ///
    /// @param revision not above that of the view, and not compacted there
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

    /// Hashes as much of the beginning of a part as is within bounds, but at least one record, a revision's changes together, and all users
    /// and roles.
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
