package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.storage.KeyCodec.getInt;
import static io.lattice.statemachine.storage.KeyCodec.getLong;

import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.command.ClusterMembers;
import io.lattice.proto.command.PublishMember;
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
import java.util.HashMap;
import java.util.Map;

/// The store's metadata as of one applied log entry: the log position, the state of each keyspace
/// (one tenant's data), the members, and other bookkeeping. It is immutable, and identical on every
/// replica at the same position.
///
/// @param term the term of the last applied log entry, or 0 if there is none
/// @param index the index of the last applied log entry, or -1 if there is none
/// @param keyspaces the revisions, alarms, users and roles of all keyspaces
/// @param members the attributes that members have published, by node id
/// @param leaseClock the clock by which leases expire
/// @param sweeps the unfinished sweeps: large deletions that are written in steps
/// @param agreedMembers the replicated member list, which is empty until the first membership
///     change
/// @param outOfLine whether the store has ever held a value that is stored out of line; see
///     [LiveRecords]
/// @param featureLevel the feature level that all members support; see [FeatureLevel]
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
    /// The version of the base storage layout. Raise it when the encoding of a key or value
    /// changes.
    private static final int FORMAT = 1;

    /// The same layout, while the store holds data that the first version of Lattice cannot read:
    /// some kinds of sweeps, a partly applied log entry, users and roles, or a changed member list.
    private static final int FORMAT_IN_BETWEEN = 2;

    /// The same layout with out-of-line values, which earlier versions would misread.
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

    /// Loads the metadata of an open store.
    ///
    /// @throws StorageException if the store has an unsupported format or its metadata is damaged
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
                if (KeyCodec.isNumerous(key)) {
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

    /// Writes the store's format version. Every batch that changes the format must include it.
    ///
    /// @param between whether the store holds data that the first version of Lattice cannot read
    static void writeFormat(WriteBuffer buffer, boolean between, boolean outOfLine) {
        byte[] format = new byte[Integer.BYTES];
        KeyCodec.putInt(
                format, 0, outOfLine ? FORMAT_OUT_OF_LINE : between ? FORMAT_IN_BETWEEN : FORMAT);
        buffer.put(Family.META, KeyCodec.formatVersion(), format);
    }

    /// Writes the feature level that all members support.
    static void writeLevel(WriteBuffer buffer, int level) {
        byte[] bytes = new byte[Integer.BYTES];
        KeyCodec.putInt(bytes, 0, level);
        buffer.put(Family.META, KeyCodec.featureLevel(), bytes);
    }

    /// Records that only the first `commands` commands of a log entry have been applied.
    void writePart(WriteBuffer buffer, long entry, int commands) {
        writeFormat(buffer, true, outOfLine);
        EntryPart part = EntryPart.newBuilder().setIndex(entry).setCommands(commands).build();
        buffer.put(Family.META, KeyCodec.entryPart(), part.toByteArray());
    }

    /// Returns how many commands of a log entry the store holds if the previous process ended in
    /// the middle of that entry, and 0 otherwise.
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

    /// Returns whether a store contains its format version. The first log entry that writes to the
    /// store adds it.
    public static boolean isMarked(StoreReader store) {
        return store.get(Family.META, KeyCodec.formatVersion()) != null;
    }

    /// Completes the last batch of a log entry.
    ///
    /// @param wasFirst whether this is the first write to the store
    /// @param hadParts whether the entry was written in several batches
    public void complete(WriteBuffer buffer, boolean wasFirst, boolean hadParts) {
        if (wasFirst || hadParts) {
            writeFormat(buffer);
        }
        if (hadParts) {
            buffer.delete(Family.META, KeyCodec.entryPart());
        }
    }

    /// Returns whether this state, unlike `before`, holds data that an earlier version cannot read.
    /// Sweeps are not considered.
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

    /// Writes the list of unfinished sweeps.
    void writeSweeps(WriteBuffer buffer) {
        writeFormat(buffer);
        if (sweeps.isEmpty()) {
            buffer.delete(Family.META, KeyCodec.sweeps());
        } else {
            buffer.put(Family.META, KeyCodec.sweeps(), sweeps.encode());
        }
    }

    /// Returns a copy with the given sweeps, for use after a sweep step.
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

    /// Returns the revisions, alarms, users and roles of one keyspace.
    public Keyspace keyspace(int id) {
        return keyspaces.get(id);
    }

    /// Returns the revision up to which the compacted history of a keyspace may be removed. It is
    /// below unfinished sweeps, and not above a hold.
    public long droppable(int keyspace) {
        return sweeps.droppable(keyspace, keyspace(keyspace).releasedRevision());
    }

    /// Returns a copy at a later log position.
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

    /// Checks that this version of Lattice supports the feature level that the cluster uses.
    ///
    /// @throws StorageException if a newer version is needed
    public static void requireKnown(int level) {
        if (level > FeatureLevel.own()) {
            throw new StorageException(
                    "the cluster was upgraded: it uses feature level "
                            + level
                            + ", but this version of Lattice supports only up to "
                            + FeatureLevel.own()
                            + ". Start a newer version.");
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
                            + ", but this version of Lattice reads only up to "
                            + FORMAT_OUT_OF_LINE
                            + ". Start a newer version.");
        }
    }

    static void requireLength(String name, byte[] found, int expectedBytes) {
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

    /// Collects the keyspace states and the member attributes from the `meta` column family.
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
            if (KeyCodec.isAuth(key)) {
                auth.computeIfAbsent(keyspace, _ -> new AuthRecords.Loader()).accept(key, value);
            } else {
                keyspaces =
                        keyspaces.with(KeyspaceRecords.load(keyspaces.get(keyspace), key, value));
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
    }
}
