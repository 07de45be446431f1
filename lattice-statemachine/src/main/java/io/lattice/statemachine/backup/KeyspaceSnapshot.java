package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.bbolt.BoltWriter;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/// Writes one keyspace (one tenant's data) at one revision as the contents of an etcd snapshot. The
/// snapshot holds the keys with their history, the leases, the alarms, the users and roles, and the
/// compaction state.
///
/// It contains all of etcd's buckets, because etcd exits when it uses a bucket that is missing. The
/// buckets that describe the cluster are empty unless [#ofCluster] fills them. A restore replaces
/// the members.
///
/// If a compaction has not removed all of its history yet, it is recorded as scheduled. etcd
/// resumes it on startup.
public final class KeyspaceSnapshot implements BoltWriter.Contents {
    /// The storage version that all releases of etcd accept. 3.7 stores the same buckets as 3.6, which
    /// refuses a later version.
    public static final String PORTABLE_VERSION = "3.6.0";

    private static final byte[] NOTHING = new byte[0];

    private final ReadView view;
    private final int keyspace;
    private final String storageVersion;
    private final Runnable check;
    private final SortedMap<String, String> catalog = new TreeMap<>();

    /// The members by their IDs in hexadecimal, as etcd stores them.
    private final SortedMap<String, EtcdMember> members = new TreeMap<>();

    /// Creates the snapshot contents for a keyspace.
    ///
    /// @param view the consistent view of the store to read; it must stay open until the snapshot
    ///     is written
    /// @param storageVersion the etcd storage version to record in the snapshot
    /// @param check runs before each key change is written; it can abort the snapshot by throwing
    public KeyspaceSnapshot(ReadView view, int keyspace, String storageVersion, Runnable check) {
        this.view = view;
        this.keyspace = keyspace;
        this.storageVersion = storageVersion;
        this.check = check;
    }

    /// Adds the documents with which a restored cluster's catalog begins, and returns this snapshot.
    public KeyspaceSnapshot carrying(Map<String, String> documents) {
        catalog.putAll(documents);
        return this;
    }

    /// Adds the members and the version of a running cluster, and returns this snapshot.
    public KeyspaceSnapshot ofCluster(List<EtcdMember> current) {
        current.forEach(member -> members.put(Long.toHexString(member.id()), member));
        return this;
    }

    /// Writes the snapshot file: the database, followed by its SHA-256.
    public void writeFile(OutputStream out) throws IOException {
        writeFile(out, _ -> {});
    }

    /// Writes the snapshot file, and first announces the size of its database in bytes.
    public void writeFile(OutputStream out, LongConsumer size) throws IOException {
        BoltWriter.Layout layout = BoltWriter.measure(this);
        size.accept(layout.bytes());
        MessageDigest sha256 = SnapshotFile.sha256();
        BoltWriter.write(this, layout, new DigestOutputStream(out, sha256));
        out.write(sha256.digest());
    }

    @Override
    public void writeTo(BoltWriter writer) throws IOException {
        writer.bucket(EtcdSchema.ALARM);
        writeAlarms(writer);
        writeUsers(writer);
        writer.bucket(EtcdSchema.CLUSTER);
        if (!members.isEmpty()) {
            putNamed(
                    writer,
                    EtcdSchema.CLUSTER_VERSION,
                    storageVersion.getBytes(StandardCharsets.UTF_8));
        }
        writer.bucket(EtcdSchema.KEY);
        writeHistory(writer);
        if (!catalog.isEmpty()) {
            writer.bucket(EtcdSchema.LATTICE_CATALOG);
            for (Map.Entry<String, String> document : catalog.entrySet()) {
                putNamed(
                        writer,
                        document.getKey(),
                        document.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
        writer.bucket(EtcdSchema.LEASE);
        writeLeases(writer);
        writer.bucket(EtcdSchema.MEMBERS);
        for (Map.Entry<String, EtcdMember> member : members.entrySet()) {
            putNamed(
                    writer,
                    member.getKey(),
                    member.getValue().toJson().getBytes(StandardCharsets.UTF_8));
        }
        writer.bucket(EtcdSchema.MEMBERS_REMOVED);
        writer.bucket(EtcdSchema.META);
        writeMeta(writer);
    }

    private void writeAlarms(BoltWriter writer) throws IOException {
        List<byte[]> alarms =
                view.alarms(keyspace).stream()
                        .map(AlarmMember::toByteArray)
                        .sorted(Arrays::compareUnsigned)
                        .toList();
        for (byte[] alarm : alarms) {
            writer.put(alarm, NOTHING);
        }
    }

    private void writeUsers(BoltWriter writer) throws IOException {
        AuthState auth = view.auth(keyspace);
        writer.bucket(EtcdSchema.AUTH);
        putNamed(writer, EtcdSchema.AUTH_ENABLED, new byte[] {(byte) (auth.enabled() ? 1 : 0)});
        byte[] revision = new byte[Long.BYTES];
        KeyCodec.putLong(revision, 0, auth.revision());
        putNamed(writer, EtcdSchema.AUTH_REVISION, revision);
        writer.bucket(EtcdSchema.AUTH_ROLES);
        for (Role role : auth.roles()) {
            writer.put(role.getName().toByteArray(), role.toByteArray());
        }
        writer.bucket(EtcdSchema.AUTH_USERS);
        for (User user : auth.users()) {
            writer.put(user.getName().toByteArray(), user.toByteArray());
        }
    }

    private void writeHistory(BoltWriter writer) throws IOException {
        long[] newest = {Revision.EMPTY};
        try {
            view.passChanges(
                    keyspace,
                    0,
                    view.revision(keyspace),
                    (revision, key, record) -> {
                        check.run();
                        newest[0] = revision.main();
                        put(writer, revision, key, record);
                        return true;
                    });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        if (newest[0] < view.revision(keyspace)) {
            // The latest revision has no stored change. Mark it with an empty record, as etcd does.
            Revision revision = new Revision(view.revision(keyspace), 0);
            writer.put(EtcdSchema.revision(revision, false), NOTHING);
        }
    }

    private static void put(BoltWriter writer, Revision revision, byte[] key, byte[] record) {
        boolean deletion = RecordCodec.isTombstone(record);
        KeyValue stored =
                deletion
                        ? KeyValue.newBuilder().setKey(RecordCodec.userKey(key)).build()
                        : RecordCodec.toKeyValue(key, record);
        try {
            writer.put(EtcdSchema.revision(revision, deletion), stored.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void writeLeases(BoltWriter writer) throws IOException {
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        byte[] upper = KeyCodec.keyspaceEnd(keyspace);
        try (Cursor leases = view.stored().passingCursor(Family.LEASES, lower, upper)) {
            while (leases.valid()) {
                long id = KeyCodec.leaseOf(leases.key());
                byte[] key = new byte[Long.BYTES];
                KeyCodec.putLong(key, 0, id);
                long ttl = LeaseRecord.decode(leases.value()).ttlSeconds();
                writer.put(key, EtcdSchema.lease(id, ttl));
                leases.next();
            }
        }
    }

    private void writeMeta(BoltWriter writer) throws IOException {
        long finished = view.droppedUpTo(keyspace);
        if (finished >= 0) {
            putNamed(writer, EtcdSchema.FINISHED_COMPACTION, compaction(finished));
        }
        long compacted = view.compactRevision(keyspace);
        if (compacted >= 0) {
            putNamed(writer, EtcdSchema.SCHEDULED_COMPACTION, compaction(compacted));
        }
        putNamed(
                writer,
                EtcdSchema.STORAGE_VERSION,
                storageVersion.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] compaction(long main) {
        return EtcdSchema.revision(new Revision(main, 0), false);
    }

    private static void putNamed(BoltWriter writer, String name, byte[] value) throws IOException {
        writer.put(ByteString.copyFromUtf8(name).toByteArray(), value);
    }
}
