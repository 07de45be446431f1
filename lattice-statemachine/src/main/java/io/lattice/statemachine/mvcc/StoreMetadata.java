package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.storage.KeyCodec.getInt;
import static io.lattice.statemachine.storage.KeyCodec.getLong;

import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.command.ClusterMembers;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.store.EntryPart;
import io.lattice.statemachine.auth.AuthRecords;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StorageException;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// What the store knows about itself at one applied position: counters and members. Immutable, and the same on every replica
/// at the same position.
///
/// @param term term of the last applied log entry, 0 if none
/// @param index index of the last applied log entry, -1 if none
/// @param keyspaces counters of all keyspaces
/// @param members what members published about themselves, by node id
/// @param leaseClock the time by which leases expire
/// @param sweeps the deletions of many keys that are still being written
/// @param agreedMembers who the members are, once they were changed
/// @param outOfLine whether the store has had values that lie out of line, see [LiveRecords]
/// @param featureLevel what all members understand, see [FeatureLevel]
public record StoreMetadata(
        long term,
        long index,
        Keyspaces keyspaces,
        Map<String, PublishMember> members,
        LeaseClock leaseClock,
        Sweeps sweeps,
        AgreedMembers agreedMembers,
        boolean outOfLine,
        int featureLevel) {
    /// The layout that this code reads and writes. Raise it when a key or value changes its form.
    private static final int FORMAT = 1;

    /// The same layout while it holds what the first version of Lattice doesn't understand: some deletions, parts of log entries,
    /// users and roles, members that were changed.
    private static final int FORMAT_IN_BETWEEN = 2;

    /// The same layout with values that lie out of line, which earlier versions would take for records without one.
    private static final int FORMAT_OUT_OF_LINE = 3;

    private static final StoreMetadata EMPTY =
            new StoreMetadata(
                    0,
                    -1,
                    Keyspaces.NONE,
                    Map.of(),
                    LeaseClock.START,
                    Sweeps.NONE,
                    AgreedMembers.NONE,
                    false,
                    0);

    /// Reads the state of an opened store.
    ///
    /// @throws StorageException if the store was written in another format or its bookkeeping is damaged
    public static StoreMetadata load(StoreReader store) {
        byte[] format = store.get(Family.META, KeyCodec.formatVersion());
        if (format == null) {
            requireNoKeys(store);
            return EMPTY;
        }
        requireFormat(format);
        byte[] position = store.get(Family.META, KeyCodec.appliedPosition());
        if (position == null) {
            return EMPTY;
        }
        requireLength("applied position", position, 2 * Long.BYTES);
        Loader loader = new Loader();
        try (Cursor meta = store.cursor(Family.META, new byte[0], KeyCodec.keyspaceStart(-1))) {
            while (meta.valid()) {
                byte[] key = meta.key();
                if (KeyCodec.isSwept(key)) {
                    meta.seek(KeyCodec.keyspaceEnd(KeyCodec.keyspaceOf(key)));
                } else {
                    loader.accept(key, meta.value());
                    meta.next();
                }
            }
        }
        return new StoreMetadata(
                getLong(position, 0),
                getLong(position, Long.BYTES),
                loader.keyspaces(),
                Map.copyOf(loader.members),
                loadClock(store),
                loadSweeps(store),
                loadAgreedMembers(store),
                getInt(format, 0) == FORMAT_OUT_OF_LINE,
                loadLevel(store));
    }

    /// Marks a store as being in the current format; rides along with every batch that changes that.
    ///
    /// @param between whether the store holds what the first version of Lattice doesn't understand
    static void writeFormat(WriteBuffer buffer, boolean between, boolean outOfLine) {
        byte[] format = new byte[Integer.BYTES];
        KeyCodec.putInt(
                format, 0, outOfLine ? FORMAT_OUT_OF_LINE : between ? FORMAT_IN_BETWEEN : FORMAT);
        buffer.put(Family.META, KeyCodec.formatVersion(), format);
    }

    /// Notes that a log entry is applied up to a command.
    void writePart(WriteBuffer buffer, long entry, int commands) {
        writeFormat(buffer, true, outOfLine);
        EntryPart part = EntryPart.newBuilder().setIndex(entry).setCommands(commands).build();
        buffer.put(Family.META, KeyCodec.entryPart(), part.toByteArray());
    }

    /// How many commands of a log entry the store holds, if it was being written when the process ended.
    public static int loadPart(StoreReader store, long index) {
        byte[] stored = store.get(Family.META, KeyCodec.entryPart());
        if (stored == null) {
            return 0;
        }
        try {
            EntryPart part = EntryPart.parseFrom(stored);
            return part.getIndex() == index ? part.getCommands() : 0;
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException("the store is damaged: an entry's part doesn't parse", e);
        }
    }

    /// Whether a store says what format it is in. It doesn't before the first log entry that writes to it.
    public static boolean isMarked(StoreReader store) {
        return store.get(Family.META, KeyCodec.formatVersion()) != null;
    }

    /// Completes the batch that ends a log entry.
    ///
    /// @param wasFirst whether nothing was written to the store before
    /// @param hadParts whether the entry has been written in parts
    public void complete(WriteBuffer buffer, boolean wasFirst, boolean hadParts) {
        if (wasFirst || hadParts) {
            writeFormat(buffer);
        }
        if (hadParts) {
            buffer.delete(Family.META, KeyCodec.entryPart());
        }
    }

    /// Whether there is what an earlier version doesn't understand whatever is being deleted, and the state before lacked.
    boolean needsNewerFormatThan(StoreMetadata before) {
        return (haveUsersOrMembers() && !before.haveUsersOrMembers())
                || (outOfLine && !before.outOfLine);
    }

    private boolean haveUsersOrMembers() {
        return keyspaces.haveUsers() || !agreedMembers.isEmpty();
    }

    void writeFormat(WriteBuffer buffer) {
        writeFormat(buffer, sweeps.areUnknownToFirstFormat() || haveUsersOrMembers(), outOfLine);
    }

    /// Writes which deletions are still being written.
    void writeSweeps(WriteBuffer buffer) {
        writeFormat(buffer);
        if (sweeps.isEmpty()) {
            buffer.delete(Family.META, KeyCodec.sweeps());
        } else {
            buffer.put(Family.META, KeyCodec.sweeps(), sweeps.encode());
        }
    }

    /// The same content with other sweeps, after a step of theirs.
    public StoreMetadata withSweeps(Sweeps after) {
        return new StoreMetadata(
                term,
                index,
                keyspaces,
                members,
                leaseClock,
                after,
                agreedMembers,
                outOfLine,
                featureLevel);
    }

    /// The counters of one keyspace.
    public Keyspace keyspace(int id) {
        return keyspaces.get(id);
    }

    /// The same content at a later position.
    public StoreMetadata at(long newTerm, long newIndex) {
        return new StoreMetadata(
                newTerm,
                newIndex,
                keyspaces,
                members,
                leaseClock,
                sweeps,
                agreedMembers,
                outOfLine,
                featureLevel);
    }

    private static int loadLevel(StoreReader store) {
        byte[] stored = store.get(Family.META, KeyCodec.featureLevel());
        if (stored == null) {
            return 0;
        }
        requireLength("feature level", stored, Integer.BYTES);
        int level = getInt(stored, 0);
        requireKnown(level);
        return level;
    }

    /// Checks that this version of Lattice understands what a cluster uses.
    ///
    /// @throws StorageException if a newer one is needed
    public static void requireKnown(int level) {
        if (level > FeatureLevel.own()) {
            throw new StorageException(
                    "the cluster was upgraded: it uses feature level "
                            + level
                            + ", this version of Lattice knows up to "
                            + FeatureLevel.own()
                            + "; start a newer version");
        }
    }

    private static LeaseClock loadClock(StoreReader store) {
        byte[] clock = store.get(Family.META, KeyCodec.leaseClock());
        if (clock == null) {
            return LeaseClock.START;
        }
        requireLength("lease clock", clock, LeaseClock.BYTES);
        return LeaseClock.decode(clock);
    }

    private static Sweeps loadSweeps(StoreReader store) {
        byte[] stored = store.get(Family.META, KeyCodec.sweeps());
        return stored == null ? Sweeps.NONE : Sweeps.decode(stored);
    }

    private static AgreedMembers loadAgreedMembers(StoreReader store) {
        byte[] stored = store.get(Family.META, KeyCodec.agreedMembers());
        if (stored == null) {
            return AgreedMembers.NONE;
        }
        try {
            return new AgreedMembers(ClusterMembers.parseFrom(stored).getMembersList());
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException("the store is damaged: its members do not parse", e);
        }
    }

    private static void requireNoKeys(StoreReader store) {
        for (Family family : Family.values()) {
            try (Cursor any = store.cursor(family, new byte[0], KeyCodec.keyspaceStart(-1))) {
                if (any.valid()) {
                    throw new StorageException(
                            "the store is damaged: it holds "
                                    + family
                                    + " entries but no format version");
                }
            }
        }
    }

    private static void requireFormat(byte[] format) {
        requireLength("format version", format, Integer.BYTES);
        int found = getInt(format, 0);
        if (found < FORMAT || found > FORMAT_OUT_OF_LINE) {
            throw new StorageException(
                    "the store has format version "
                            + found
                            + ", this version of Lattice reads up to "
                            + FORMAT_OUT_OF_LINE);
        }
    }

    private static void requireLength(String name, byte[] found, int expectedBytes) {
        if (found.length != expectedBytes) {
            throw new StorageException(
                    "the store is damaged: its "
                            + name
                            + " has "
                            + found.length
                            + " bytes, expected "
                            + expectedBytes);
        }
    }

    /// Gathers counters and members from the `meta` family.
    private static final class Loader {
        private Keyspaces keyspaces = Keyspaces.NONE;
        private final Map<Integer, AuthRecords.Loader> auth = new HashMap<>();
        private final Map<String, PublishMember> members = new HashMap<>();

        Keyspaces keyspaces() {
            Keyspaces complete = keyspaces;
            for (Map.Entry<Integer, AuthRecords.Loader> stored : auth.entrySet()) {
                Keyspace known = complete.get(stored.getKey());
                complete = complete.with(known.withAuth(stored.getValue().load()));
            }
            return complete;
        }

        void accept(byte[] key, byte[] value) {
            int keyspace = KeyCodec.keyspaceOf(key);
            if (keyspace == KeyCodec.STORE_KEYSPACE) {
                if (KeyCodec.isMember(key)) {
                    addMember(value);
                }
                return;
            }
            Keyspace known = keyspaces.get(keyspace);
            if (Arrays.equals(key, KeyCodec.revision(keyspace))) {
                keyspaces = keyspaces.with(known.atRevision(counter("revision", value)));
            } else if (Arrays.equals(key, KeyCodec.compactRevision(keyspace))) {
                long compacted = counter("compact revision", value);
                keyspaces = keyspaces.with(known.compactedAt(compacted));
            } else if (Arrays.equals(key, KeyCodec.alarms(keyspace))) {
                keyspaces = keyspaces.with(known.withAlarms(alarms(value)));
            } else if (KeyCodec.isAuth(key)) {
                auth.computeIfAbsent(keyspace, _ -> new AuthRecords.Loader()).accept(key, value);
            }
        }

        private static List<AlarmMember> alarms(byte[] value) {
            try {
                return AlarmResponse.parseFrom(value).getAlarmsList();
            } catch (InvalidProtocolBufferException e) {
                throw new StorageException("the store is damaged: its alarms do not parse", e);
            }
        }

        private void addMember(byte[] value) {
            try {
                PublishMember member = PublishMember.parseFrom(value);
                members.put(member.getNodeId(), member);
            } catch (InvalidProtocolBufferException e) {
                throw new StorageException(
                        "the store is damaged: a member entry does not parse", e);
            }
        }

        private static long counter(String name, byte[] value) {
            requireLength(name, value, Long.BYTES);
            return getLong(value, 0);
        }
    }
}
