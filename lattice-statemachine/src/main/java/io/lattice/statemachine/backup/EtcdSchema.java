package io.lattice.statemachine.backup;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HexFormat;

/// Defines the buckets, keys and values in which etcd 3.4 and later stores its state in a bbolt
/// database, and encodes and decodes them. Numbers in parentheses are sizes in bytes.
///
/// | bucket | key | value |
/// |---|---|---|
/// | [#KEY] | revision, followed by `t` for a deletion | mvccpb.KeyValue; only the key for a deletion |
/// | [#LEASE] | id | leasepb.Lease |
/// | [#ALARM] | etcdserverpb.AlarmMember | empty |
/// | [#META] | [#FINISHED_COMPACTION], [#SCHEDULED_COMPACTION] | revision |
/// | | [#STORAGE_VERSION] | text |
/// | | [#CONSISTENT_INDEX] | index of the last log entry that the database reflects (8) |
/// | | [#TERM] | term of that entry (8), from etcd 3.5 on |
/// | [#AUTH] | [#AUTH_ENABLED] | 0 or 1, a byte |
/// | | [#AUTH_REVISION] | number (8) |
/// | [#AUTH_USERS], [#AUTH_ROLES] | name | authpb.User, authpb.Role |
/// | [#MEMBERS], [#MEMBERS_REMOVED] | member id | the member as JSON, `removed` |
/// | [#CLUSTER] | `clusterVersion`, `downgrade` | text |
/// | [#LATTICE_CATALOG], which etcd ignores | key of a catalog's document | JSON |
final class EtcdSchema {
    static final String ALARM = "alarm";
    static final String AUTH = "auth";
    static final String AUTH_ROLES = "authRoles";
    static final String AUTH_USERS = "authUsers";
    static final String CLUSTER = "cluster";
    static final String KEY = "key";
    static final String LATTICE_CATALOG = "lattice_catalog";
    static final String LEASE = "lease";
    static final String MEMBERS = "members";
    static final String MEMBERS_REMOVED = "members_removed";
    static final String META = "meta";

    static final String AUTH_ENABLED = "authEnabled";
    static final String AUTH_REVISION = "authRevision";
    static final String CONSISTENT_INDEX = "consistent_index";
    static final String FINISHED_COMPACTION = "finishedCompactRev";
    static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
    static final String STORAGE_VERSION = "storageVersion";
    static final String TERM = "term";
    static final String CLUSTER_VERSION = "clusterVersion";

    private static final int REVISION_BYTES = 17;
    private static final int SUB_AT = 9;

    // leasepb.Lease
    private static final int LEASE_ID = 1;
    private static final int LEASE_TTL = 2;
    private static final int LEASE_REMAINING = 3;

    private EtcdSchema() {}

    /// Encodes the bucket key of a change, big-endian: main revision (8), `_`, sub-revision (8).
    static byte[] revision(Revision at, boolean deletion) {
        byte[] key = new byte[deletion ? REVISION_BYTES + 1 : REVISION_BYTES];
        KeyCodec.putLong(key, 0, at.main());
        key[Long.BYTES] = '_';
        KeyCodec.putLong(key, SUB_AT, at.sub());
        if (deletion) {
            key[REVISION_BYTES] = 't';
        }
        return key;
    }

    /// Returns whether a key has the form of a revision. Printable text never has it.
    static boolean isRevision(byte[] key) {
        return (key.length == REVISION_BYTES || isDeletion(key))
                && key[Long.BYTES] == '_'
                && key[SUB_AT] == 0;
    }

    static Revision revision(byte[] key) throws BoltException {
        boolean isOne = isRevision(key);
        long main = isOne ? KeyCodec.getLong(key, 0) : -1;
        long sub = isOne ? KeyCodec.getLong(key, SUB_AT) : -1;
        if (main < 0 || sub < 0 || sub > Integer.MAX_VALUE) {
            throw new BoltException(
                    "the snapshot is damaged: the key %s (hexadecimal) is not a valid etcd revision"
                            .formatted(HexFormat.of().formatHex(key)));
        }
        return new Revision(main, (int) sub);
    }

    /// Parses the `KeyValue` that is stored for a change.
    static KeyValue record(byte[] key, byte[] value) throws BoltException {
        try {
            // The record shares the array, which saves a copy of its value.
            CodedInputStream in = UnsafeByteOperations.unsafeWrap(value).newCodedInput();
            in.enableAliasing(true);
            KeyValue record = KeyValue.parser().parseFrom(in);
            in.checkLastTagWas(0);
            return record;
        } catch (InvalidProtocolBufferException e) {
            Revision at = revision(key);
            throw damaged("the record of revision " + at.main() + "." + at.sub(), e);
        }
    }

    static BoltException damaged(String what, InvalidProtocolBufferException cause) {
        BoltException damaged =
                new BoltException(
                        "the snapshot is damaged: %s cannot be parsed: %s"
                                .formatted(what, cause.getMessage()));
        damaged.initCause(cause);
        return damaged;
    }

    static boolean isDeletion(byte[] key) {
        return key.length == REVISION_BYTES + 1 && key[REVISION_BYTES] == 't';
    }

    /// Encodes a lease as etcd stores it, with its full TTL.
    static byte[] lease(long id, long ttlSeconds) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeInt64(LEASE_ID, id);
        out.writeInt64(LEASE_TTL, ttlSeconds);
        out.flush();
        return bytes.toByteArray();
    }

    /// A lease as it is stored in etcd's `lease` bucket.
    ///
    /// @param remainingSeconds the remaining TTL if etcd has checkpointed it, otherwise 0
    record Lease(long id, long ttlSeconds, long remainingSeconds) {}

    static Lease lease(byte[] value) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(value);
        long id = 0;
        long ttl = 0;
        long remaining = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag >>> 3) {
                case LEASE_ID -> id = in.readInt64();
                case LEASE_TTL -> ttl = in.readInt64();
                case LEASE_REMAINING -> remaining = in.readInt64();
                default -> {
                    var _ = in.skipField(tag);
                }
            }
        }
        return new Lease(id, ttl, remaining);
    }
}
