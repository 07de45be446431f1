package io.lattice.statemachine.mvcc;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthRecords;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StorageException;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.Arrays;

/// Stores and loads the components of a [Keyspace] as entries of the `meta` column family.
public final class KeyspaceRecords {

    private KeyspaceRecords() {}

    /// Adds the differences between two states of a keyspace to a write batch.
    public static void write(WriteBuffer buffer, Keyspace before, Keyspace after) {
        int id = after.id();
        if (after.revision() != before.revision()) {
            putCounter(buffer, KeyCodec.revision(id), after.revision());
        }
        if (after.compactRevision() != before.compactRevision()) {
            putCounter(buffer, KeyCodec.compactRevision(id), after.compactRevision());
        }
        if (after.markedSecond() != before.markedSecond()) {
            putCounter(buffer, KeyCodec.markedSecond(id), after.markedSecond());
        }
        if (!after.alarms().equals(before.alarms())) {
            AlarmResponse alarms = AlarmResponse.newBuilder().addAllAlarms(after.alarms()).build();
            buffer.put(Family.META, KeyCodec.alarms(id), alarms.toByteArray());
        }
        if (after.auth() != before.auth()) {
            AuthRecords.write(buffer, id, before.auth(), after.auth());
        }
        if (!after.backup().equals(before.backup())) {
            buffer.put(Family.META, KeyCodec.backupMark(id), after.backup().toByteArray());
        }
        if (!after.residence().equals(before.residence())) {
            buffer.put(Family.META, KeyCodec.residence(id), after.residence().toByteArray());
        }
    }

    static void putCounter(WriteBuffer buffer, byte[] key, long value) {
        byte[] bytes = new byte[Long.BYTES];
        KeyCodec.putLong(bytes, 0, value);
        buffer.put(Family.META, key, bytes);
    }

    /// Returns the keyspace with the component that a stored entry holds. Users and roles are left
    /// to [AuthRecords].
    static Keyspace load(Keyspace known, byte[] key, byte[] value) {
        int id = known.id();
        if (Arrays.equals(key, KeyCodec.revision(id))) {
            return known.atRevision(counter("revision", value));
        }
        if (Arrays.equals(key, KeyCodec.compactRevision(id))) {
            return known.compactedAt(counter("compact revision", value));
        }
        if (Arrays.equals(key, KeyCodec.markedSecond(id))) {
            return known.markedAt(counter("newest time mark", value));
        }
        if (Arrays.equals(key, KeyCodec.alarms(id))) {
            return known.withAlarms(
                    parse(AlarmResponse.parser(), value, "alarms do").getAlarmsList());
        }
        if (Arrays.equals(key, KeyCodec.backupMark(id))) {
            return known.withBackup(parse(BackupMark.parser(), value, "backup mark does"));
        }
        if (Arrays.equals(key, KeyCodec.residence(id))) {
            return known.withResidence(parse(Residence.parser(), value, "residence does"));
        }
        return known;
    }

    private static <T> T parse(Parser<T> parser, byte[] value, String subject) {
        try {
            return parser.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException("the store is damaged: its " + subject + " not parse", e);
        }
    }

    static long counter(String name, byte[] value) {
        StoreMetadata.requireLength(name, value, Long.BYTES);
        return KeyCodec.getLong(value, 0);
    }
}
