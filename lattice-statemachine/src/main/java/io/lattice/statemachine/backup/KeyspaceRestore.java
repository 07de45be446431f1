package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.bbolt.BoltFile;
import io.lattice.statemachine.bbolt.LeafFilter;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/// Builds a Lattice store from a snapshot in etcd's format, restoring it into one keyspace (one
/// tenant's data). It restores the keys with their history, the leases, the alarms, and the users
/// and roles. A lease gets the remaining TTL that etcd had checkpointed, or else its full TTL. The
/// old cluster's members and log state are not restored.
///
/// Every record is validated, because a file whose SHA-256 was not verified may contain anything.
public final class KeyspaceRestore {

    private final HistoryWriter writer;
    private final boolean usesCheckpoints;
    private final LongConsumer progress;
    private final List<AlarmMember> alarms = new ArrayList<>();
    private Revision last = new Revision(0, 0);
    private long records;
    private long leases;

    private KeyspaceRestore(HistoryWriter writer, boolean usesCheckpoints, LongConsumer progress) {

        this.writer = writer;
        this.usesCheckpoints = usesCheckpoints;
        this.progress = progress;
    }

    /// A summary of a completed restore.
    ///
    /// @param revision the latest revision of the restored keyspace
    /// @param records the number of restored key changes
    public record Restored(long revision, long records, long leases, int users) {}

    /// Creates a store from a snapshot.
    ///
    /// @param directory the directory of the store, which must not exist yet
    /// @param bump the amount to add to the revision; if it is positive, all earlier revisions are
    ///     marked as compacted
    /// @throws BoltException if the snapshot is damaged
    public static Restored run(SnapshotFile file, Path directory, int keyspace, long bump)
            throws IOException {
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults());
                HistoryWriter writer = new HistoryWriter(store, keyspace)) {
            return new KeyspaceRestore(writer, true, _ -> {}).restore(file, keyspace, bump);
        }
    }

    /// Creates a store from the database of an etcd member. Every lease gets its full TTL, because
    /// the members' databases may hold different checkpoints of it.
    ///
    /// @param progress receives the size of each record that has been read
    static void ofMember(SnapshotFile file, Path directory, int keyspace, LongConsumer progress)
            throws IOException {
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults());
                HistoryWriter writer = new HistoryWriter(store, keyspace)) {
            var _ = new KeyspaceRestore(writer, false, progress).restore(file, keyspace, 0);
        }
    }

    /// Adds a keyspace with one revision to a store that was just created from a snapshot, unless there are no keys.
    public static void addKeyspace(
            Path directory, int keyspace, SortedMap<String, ByteString> keys) {
        if (keys.isEmpty()) {
            return;
        }
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults());
                HistoryWriter writer = new HistoryWriter(store, keyspace)) {
            long revision = Revision.EMPTY + 1;
            int sub = 0;
            for (Map.Entry<String, ByteString> key : keys.entrySet()) {
                writer.put(
                        new Revision(revision, sub++),
                        ByteString.copyFromUtf8(key.getKey()),
                        revision,
                        1,
                        0,
                        key.getValue());
            }
            writer.finish(Keyspace.empty(keyspace).atRevision(revision), Revision.NEVER_COMPACTED);
        }
    }

    /// Passes a snapshot to a writer without finishing it, so that later changes can follow.
    ///
    /// @param progress receives the size of each record that has been read
    /// @throws BoltException if the snapshot is damaged
    public static Loaded load(
            SnapshotFile file, HistoryWriter writer, int keyspace, LongConsumer progress)
            throws IOException {
        return new KeyspaceRestore(writer, true, progress).loadAll(file, keyspace);
    }

    /// Supplies a snapshot, and may be asked twice.
    @FunctionalInterface
    public interface Source {
        /// Writes the whole snapshot, and throws if it turns out to be damaged.
        void writeTo(OutputStream out) throws IOException;
    }

    /// Does what [#load] does while the snapshot arrives, so its history needs no temporary file. If the
    /// source fails, the writer holds unverified changes, which [HistoryWriter#discard] removes.
    ///
    /// @param temporary the path for the rest of the snapshot, or for all of it if its layout is unusual
    public static Loaded stream(Source source, Path temporary, HistoryWriter writer, int keyspace)
            throws IOException {
        KeyspaceRestore restore = new KeyspaceRestore(writer, true, _ -> {});
        boolean streamed;
        try (LeafFilter filter =
                new LeafFilter(temporary, EtcdSchema::isRevision, restore::addRecord)) {
            source.writeTo(filter);
            streamed = filter.tookExactly(EtcdSchema.KEY);
        }
        if (!streamed) {
            writer.discard();
            try (OutputStream out = Files.newOutputStream(temporary)) {
                source.writeTo(out);
            }
        }
        try (SnapshotFile file = SnapshotFile.open(temporary)) {
            return streamed
                    ? restore.loadAfterHistory(file, keyspace)
                    : load(file, writer, keyspace, _ -> {});
        } finally {
            Files.delete(temporary);
        }
    }

    /// The arguments for [HistoryWriter#finish] after a snapshot.
    public record Loaded(Keyspace counters, long droppedUpTo) {}

    private Loaded loadAll(SnapshotFile file, int keyspace) throws IOException {
        file.database().read(EtcdSchema.KEY, this::addRecord);
        return loadAfterHistory(file, keyspace);
    }

    private Loaded loadAfterHistory(SnapshotFile file, int keyspace) throws IOException {
        BoltFile database = file.database();
        SnapshotFile.Meta meta = file.meta();
        database.read(EtcdSchema.ALARM, (key, _) -> addAlarm(key));
        database.read(EtcdSchema.LEASE, (_, value) -> addLease(value));

        long revision = Math.max(Revision.EMPTY, Math.max(last.main(), meta.compactRevision()));
        return new Loaded(
                Keyspace.empty(keyspace)
                        .atRevision(revision)
                        .compactedAt(meta.compactRevision())
                        .withAlarms(alarms)
                        .withAuth(users(database)),
                meta.finished());
    }

    private Restored restore(SnapshotFile file, int keyspace, long bump) throws IOException {
        Loaded loaded = loadAll(file, keyspace);
        Keyspace counters = raised(loaded.counters, bump);
        writer.finish(counters, loaded.droppedUpTo);
        return new Restored(counters.revision(), records, leases, counters.auth().users().size());
    }

    /// Returns a keyspace whose revision is raised by `bump`. If that is positive, all earlier
    /// revisions are marked as compacted.
    ///
    /// @throws BoltException if the revision would be too high
    public static Keyspace raised(Keyspace counters, long bump) throws BoltException {
        if (counters.revision() > Revision.RESTORED_MAX - bump) {
            throw new BoltException(
                    "cannot restore revision %d with a --bump-revision of %d: the resulting revision must not exceed %d"
                            .formatted(counters.revision(), bump, Revision.RESTORED_MAX));
        }
        long revision = counters.revision() + bump;
        return bump > 0 ? counters.atRevision(revision).compactedAt(revision) : counters;
    }

    static AuthState users(BoltFile database) throws IOException {
        List<User> users = new ArrayList<>();
        List<Role> roles = new ArrayList<>();
        boolean[] enabled = {false};
        long[] revision = {AuthState.EMPTY.revision()};
        database.read(
                EtcdSchema.AUTH_USERS,
                (_, value) -> users.add(parse("a user", () -> User.parseFrom(value))));
        database.read(
                EtcdSchema.AUTH_ROLES,
                (_, value) -> roles.add(parse("a role", () -> Role.parseFrom(value))));
        database.read(
                EtcdSchema.AUTH,
                (key, value) -> {
                    switch (new String(key, StandardCharsets.UTF_8)) {
                        case EtcdSchema.AUTH_ENABLED ->
                                enabled[0] = value.length == 1 && value[0] == 1;
                        case EtcdSchema.AUTH_REVISION ->
                                revision[0] =
                                        value.length == Long.BYTES ? KeyCodec.getLong(value, 0) : 0;
                        default ->
                                throw new BoltException(
                                        "the snapshot's auth bucket has the unknown key "
                                                + new String(key, StandardCharsets.UTF_8)
                                                + ": expected only authEnabled and authRevision");
                    }
                });
        return users.isEmpty() && roles.isEmpty() && revision[0] <= AuthState.EMPTY.revision()
                ? AuthState.EMPTY
                : AuthState.of(enabled[0], revision[0], users, roles);
    }

    private interface Parser<T> {
        T parse() throws InvalidProtocolBufferException;
    }

    private static <T> T parse(String what, Parser<T> parser) throws BoltException {
        try {
            return parser.parse();
        } catch (InvalidProtocolBufferException e) {
            throw EtcdSchema.damaged(what, e);
        }
    }

    private void addAlarm(byte[] alarm) throws BoltException {
        try {
            alarms.add(AlarmMember.parseFrom(alarm));
        } catch (InvalidProtocolBufferException e) {
            throw EtcdSchema.damaged("an alarm", e);
        }
    }

    private void addLease(byte[] value) throws IOException {
        EtcdSchema.Lease lease;
        try {
            lease = EtcdSchema.lease(value);
        } catch (InvalidProtocolBufferException e) {
            throw EtcdSchema.damaged("a lease", e);
        }
        long left =
                usesCheckpoints && lease.remainingSeconds() > 0
                        ? lease.remainingSeconds()
                        : lease.ttlSeconds();
        long deadlineMs = LeaseClock.START.deadlineMs(TimeUnit.SECONDS.toMillis(left));
        writer.putLease(lease.id(), new LeaseRecord(lease.ttlSeconds(), deadlineMs).encode());
        leases++;
    }

    private void addRecord(byte[] key, byte[] value) throws IOException {
        Revision at = EtcdSchema.revision(key);
        if (at.compareTo(last) <= 0) {
            throw new BoltException(
                    "the snapshot is damaged: revision %d.%d comes after %d.%d"
                            .formatted(at.main(), at.sub(), last.main(), last.sub()));
        }
        last = at;
        progress.accept((long) key.length + value.length);
        if (value.length == 0) {
            // An empty record only marks that the revision existed.
            return;
        }
        KeyValue record = EtcdSchema.record(key, value);
        if (record.getKey().isEmpty()) {
            throw new BoltException(
                    "the snapshot is damaged: the record of revision %d.%d has no key"
                            .formatted(at.main(), at.sub()));
        }
        records++;
        if (EtcdSchema.isDeletion(key)) {
            writer.delete(at, record.getKey());
            return;
        }
        if (record.getModRevision() != at.main()
                || record.getCreateRevision() > at.main()
                || record.getVersion() < 1) {
            throw new BoltException(
                    "the snapshot is damaged: the record of revision %d.%d says that it is of revision %d, created at %d, version %d"
                            .formatted(
                                    at.main(),
                                    at.sub(),
                                    record.getModRevision(),
                                    record.getCreateRevision(),
                                    record.getVersion()));
        }
        writer.put(
                at,
                record.getKey(),
                record.getCreateRevision(),
                record.getVersion(),
                record.getLease(),
                record.getValue());
    }
}
