package io.lattice.statemachine.storage;

import com.google.protobuf.ByteString;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Encodes and decodes the RocksDB keys of all column families. [Family] lists the layouts. Every
/// key begins with the id of its keyspace (one tenant's key-value store). All integers are
/// big-endian, so that byte order equals numeric order.
///
/// A `versions` key must sort by user key, although a revision follows the user key and one user
/// key may be a prefix of another. A zero byte in the user key is therefore escaped as `00 FF`, and
/// `00 00` terminates it. The revision is stored inverted, newest first, so that one seek finds the
/// newest version at or before a revision. For keyspace 1, key `61 00`, revision 5.2:
///
///     00000001 61 00FF 0000 FFFFFFFFFFFFFFFA FFFFFFFD
public final class KeyCodec {
    /// The length in bytes of the keyspace id that prefixes every key.
    public static final int PREFIX_BYTES = 4;

    /// The keyspace id of store-wide metadata. No tenant has this id.
    public static final int STORE_KEYSPACE = 0;

    private static final int LEASE_BYTES = PREFIX_BYTES + Long.BYTES;
    private static final int REVISION_BYTES = Long.BYTES + Integer.BYTES;
    private static final int TERMINATOR_BYTES = 2;
    private static final byte ZERO_ESCAPE = (byte) 0xFF;
    private static final byte TAG_FORMAT = 1;
    private static final byte TAG_APPLIED = 2;
    private static final byte TAG_MEMBER = 3;
    private static final byte TAG_LEASE_CLOCK = 4;
    private static final byte TAG_SWEEPS = 5;
    private static final byte TAG_PART = 6;
    private static final byte TAG_LEVEL = 7;
    private static final byte TAG_AGREED_MEMBERS = 12;
    private static final byte TAG_REVISION = 16;
    private static final byte TAG_COMPACT_REVISION = 17;
    private static final byte TAG_COMPACTED = 18;
    private static final byte TAG_ALARMS = 19;
    private static final byte TAG_AUTH = 20;
    private static final byte TAG_USER = 21;
    private static final byte TAG_ROLE = 22;
    private static final byte TAG_MARKED_SECOND = 23;
    private static final byte TAG_BACKUP = 24;
    private static final byte TAG_RESIDENCE = 25;

    /// Tags from this value on mark entries that can be very numerous.
    private static final byte TAG_WRITTEN_AGAIN = 32;

    private static final byte TAG_DELETED_EARLY = 33;
    private static final byte TAG_TIME_MARK = 34;
    private static final int SWEPT_BYTES = PREFIX_BYTES + 1 + REVISION_BYTES;
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private KeyCodec() {}

    /// Returns the keyspace id that a key begins with.
    public static int keyspaceOf(byte[] key) {
        return getInt(key, 0);
    }

    /// Returns the lowest possible key of a keyspace.
    public static byte[] keyspaceStart(int keyspace) {
        byte[] key = new byte[PREFIX_BYTES];
        putInt(key, 0, keyspace);
        return key;
    }

    /// Returns the first key after a keyspace. Ids are unsigned, and the highest one is never
    /// assigned.
    public static byte[] keyspaceEnd(int keyspace) {
        if (keyspace == -1) {
            throw new IllegalArgumentException("keyspace id 4294967295 is reserved");
        }
        return keyspaceStart(keyspace + 1);
    }

    /// Returns the `current` key under which a user key's live record is stored.
    public static byte[] current(int keyspace, ByteString userKey) {
        byte[] key = new byte[PREFIX_BYTES + userKey.size()];
        putInt(key, 0, keyspace);
        userKey.copyTo(key, PREFIX_BYTES);
        return key;
    }

    /// Returns the prefix of all `versions` keys of one user key, given its `current` key.
    public static byte[] versionsPrefix(byte[] currentKey) {
        return escape(currentKey, 0);
    }

    /// Returns the `versions` key of the record that `currentKey` had at a revision.
    public static byte[] version(byte[] currentKey, long main, int sub) {
        byte[] key = escape(currentKey, REVISION_BYTES);
        putLong(key, key.length - REVISION_BYTES, ~main);
        putInt(key, key.length - Integer.BYTES, ~sub);
        return key;
    }

    /// Returns the seek target for the newest record of `currentKey` at or before a main revision.
    public static byte[] newestVersionAt(byte[] currentKey, long main) {
        return version(currentKey, main, Integer.MAX_VALUE);
    }

    /// Returns the first possible key after all versions of `currentKey`.
    public static byte[] behindVersions(byte[] currentKey) {
        byte[] key = escape(currentKey, 0);
        key[key.length - 1] = 1;
        return key;
    }

    /// Returns the `current` key that a `versions` key belongs to.
    public static byte[] currentOfVersion(byte[] versionKey) {
        int end = versionKey.length - REVISION_BYTES - TERMINATOR_BYTES;
        int zeros = 0;
        for (int i = PREFIX_BYTES; i < end; i++) {
            if (versionKey[i] == 0) {
                zeros++;
                i++;
            }
        }
        byte[] key = new byte[end - zeros];
        if (zeros == 0) {
            System.arraycopy(versionKey, 0, key, 0, end);
            return key;
        }
        System.arraycopy(versionKey, 0, key, 0, PREFIX_BYTES);
        int to = PREFIX_BYTES;
        for (int i = PREFIX_BYTES; i < end; i++) {
            key[to++] = versionKey[i];
            if (versionKey[i] == 0) {
                i++;
            }
        }
        return key;
    }

    /// Returns the main revision in a `versions` key.
    public static long mainOfVersion(byte[] versionKey) {
        return ~getLong(versionKey, versionKey.length - REVISION_BYTES);
    }

    /// Returns the sub-revision in a `versions` key.
    public static int subOfVersion(byte[] versionKey) {
        return ~getInt(versionKey, versionKey.length - Integer.BYTES);
    }

    /// Returns the `events` key of the change at a revision.
    public static byte[] event(int keyspace, long main, int sub) {
        byte[] key = new byte[PREFIX_BYTES + REVISION_BYTES];
        putInt(key, 0, keyspace);
        putLong(key, PREFIX_BYTES, main);
        putInt(key, PREFIX_BYTES + Long.BYTES, sub);
        return key;
    }

    /// Returns the main revision in an `events` key.
    public static long mainOfEvent(byte[] eventKey) {
        return getLong(eventKey, PREFIX_BYTES);
    }

    /// Returns the sub-revision in an `events` key.
    public static int subOfEvent(byte[] eventKey) {
        return getInt(eventKey, PREFIX_BYTES + Long.BYTES);
    }

    /// Returns the `leases` key of a lease, which is also the prefix of its `lease_keys` keys.
    public static byte[] lease(int keyspace, long lease) {
        byte[] key = new byte[LEASE_BYTES];
        putInt(key, 0, keyspace);
        putLong(key, PREFIX_BYTES, lease);
        return key;
    }

    /// Returns the lease id in a `leases` or `lease_keys` key.
    public static long leaseOf(byte[] key) {
        return getLong(key, PREFIX_BYTES);
    }

    /// Returns the `lease_keys` key that attaches the given `current` key to a lease.
    public static byte[] leaseKey(long lease, byte[] currentKey) {
        byte[] key = new byte[currentKey.length + Long.BYTES];
        System.arraycopy(currentKey, 0, key, 0, PREFIX_BYTES);
        putLong(key, PREFIX_BYTES, lease);
        System.arraycopy(
                currentKey, PREFIX_BYTES, key, LEASE_BYTES, currentKey.length - PREFIX_BYTES);
        return key;
    }

    /// Returns the exclusive upper bound of a lease's `lease_keys` keys.
    public static byte[] leaseKeysEnd(int keyspace, long lease) {
        // Ids sort as unsigned here, so the bound for the highest id is in the next keyspace.
        return lease == -1 ? keyspaceEnd(keyspace) : lease(keyspace, lease + 1);
    }

    /// Returns the `current` key in a `lease_keys` key.
    public static byte[] currentOfLeaseKey(byte[] leaseKey) {
        byte[] key = new byte[leaseKey.length - Long.BYTES];
        System.arraycopy(leaseKey, 0, key, 0, PREFIX_BYTES);
        System.arraycopy(leaseKey, LEASE_BYTES, key, PREFIX_BYTES, leaseKey.length - LEASE_BYTES);
        return key;
    }

    /// Returns the `meta` key of the storage format version.
    public static byte[] formatVersion() {
        return meta(STORE_KEYSPACE, TAG_FORMAT);
    }

    /// Returns the `meta` key of the last log position that was applied to the store.
    public static byte[] appliedPosition() {
        return meta(STORE_KEYSPACE, TAG_APPLIED);
    }

    /// Returns the `meta` key of the information that a member published about itself.
    public static byte[] member(String nodeId) {
        return named(STORE_KEYSPACE, TAG_MEMBER, nodeId);
    }

    private static byte[] named(int keyspace, byte tag, String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        byte[] key = new byte[PREFIX_BYTES + 1 + utf8.length];
        putInt(key, 0, keyspace);
        key[PREFIX_BYTES] = tag;
        System.arraycopy(utf8, 0, key, PREFIX_BYTES + 1, utf8.length);
        return key;
    }

    /// Returns whether a `meta` key was created by [#member(String)].
    public static boolean isMember(byte[] metaKey) {
        return keyspaceOf(metaKey) == STORE_KEYSPACE && metaKey[PREFIX_BYTES] == TAG_MEMBER;
    }

    /// Returns the `meta` key of the cluster's agreed feature level. It is absent while the level
    /// is 0.
    public static byte[] featureLevel() {
        return meta(STORE_KEYSPACE, TAG_LEVEL);
    }

    /// Returns the `meta` key of the cluster's member list. It is absent until the membership
    /// changes.
    public static byte[] agreedMembers() {
        return meta(STORE_KEYSPACE, TAG_AGREED_MEMBERS);
    }

    /// Returns the `meta` key of the replicated clock by which leases expire.
    public static byte[] leaseClock() {
        return meta(STORE_KEYSPACE, TAG_LEASE_CLOCK);
    }

    /// Returns the `meta` key that records the progress of a log entry that is written in parts.
    public static byte[] entryPart() {
        return meta(STORE_KEYSPACE, TAG_PART);
    }

    /// Returns the `meta` key that marks a key as created inside the range of a sweep before the
    /// sweep reached it. A sweep is a large range deletion that is written incrementally.
    ///
    /// @param main the main revision of the deletion
    /// @param sub the sub-revision of the deletion's first key
    /// @param currentKey the `current` key, or the end of the keyspace to get the upper bound of
    ///     these markers
    public static byte[] writtenAgain(int keyspace, long main, int sub, byte[] currentKey) {
        return swept(TAG_WRITTEN_AGAIN, keyspace, main, sub, currentKey);
    }

    /// Returns the `meta` key that marks a key of a sweep as deleted before the sweep reached it.
    /// The parameters are as in [#writtenAgain].
    public static byte[] deletedEarly(int keyspace, long main, int sub, byte[] currentKey) {
        return swept(TAG_DELETED_EARLY, keyspace, main, sub, currentKey);
    }

    private static byte[] swept(byte tag, int keyspace, long main, int sub, byte[] currentKey) {
        boolean end = keyspaceOf(currentKey) != keyspace;
        int keyBytes = end ? 0 : currentKey.length - PREFIX_BYTES;
        byte[] key = new byte[SWEPT_BYTES + keyBytes];
        putInt(key, 0, keyspace);
        key[PREFIX_BYTES] = tag;
        putLong(key, PREFIX_BYTES + 1, main);
        putInt(key, SWEPT_BYTES - Integer.BYTES, end ? sub + 1 : sub);
        System.arraycopy(currentKey, PREFIX_BYTES, key, SWEPT_BYTES, keyBytes);
        return key;
    }

    /// Returns whether a `meta` key was created by [#writtenAgain], [#deletedEarly] or [#timeMark].
    /// These keys are the last of their keyspace.
    public static boolean isNumerous(byte[] metaKey) {
        return metaKey[PREFIX_BYTES] >= TAG_WRITTEN_AGAIN;
    }

    /// Returns the `current` key in a key created by [#writtenAgain] or [#deletedEarly].
    public static byte[] currentOfSwept(byte[] sweptKey) {
        byte[] key = new byte[sweptKey.length - SWEPT_BYTES + PREFIX_BYTES];
        System.arraycopy(sweptKey, 0, key, 0, PREFIX_BYTES);
        System.arraycopy(sweptKey, SWEPT_BYTES, key, PREFIX_BYTES, key.length - PREFIX_BYTES);
        return key;
    }

    /// Returns the `meta` key of the list of unfinished sweeps.
    public static byte[] sweeps() {
        return meta(STORE_KEYSPACE, TAG_SWEEPS);
    }

    /// Returns the `meta` key of a keyspace's newest revision.
    public static byte[] revision(int keyspace) {
        return meta(keyspace, TAG_REVISION);
    }

    /// Returns the `meta` key of a keyspace's compact revision, below which reads fail as
    /// compacted.
    public static byte[] compactRevision(int keyspace) {
        return meta(keyspace, TAG_COMPACT_REVISION);
    }

    /// Returns the `meta` key of the revision up to which a keyspace's superseded records have been
    /// physically deleted.
    public static byte[] compacted(int keyspace) {
        return meta(keyspace, TAG_COMPACTED);
    }

    /// Returns the `meta` key of a keyspace's active alarms.
    public static byte[] alarms(int keyspace) {
        return meta(keyspace, TAG_ALARMS);
    }

    /// Returns the `meta` key of a keyspace's auth revision and of whether authentication is
    /// enabled.
    public static byte[] authMark(int keyspace) {
        return meta(keyspace, TAG_AUTH);
    }

    /// Returns whether a keyspace's `meta` key was created by [#authMark], [#authUser] or
    /// [#authRole].
    public static boolean isAuth(byte[] metaKey) {
        return metaKey[PREFIX_BYTES] >= TAG_AUTH && metaKey[PREFIX_BYTES] <= TAG_ROLE;
    }

    /// Returns the `meta` key of a user.
    public static byte[] authUser(int keyspace, String name) {
        return named(keyspace, TAG_USER, name);
    }

    /// Returns whether a keyspace's `meta` key was created by [#authUser].
    public static boolean isAuthUser(byte[] metaKey) {
        return metaKey[PREFIX_BYTES] == TAG_USER;
    }

    /// Returns the `meta` key of a role.
    public static byte[] authRole(int keyspace, String name) {
        return named(keyspace, TAG_ROLE, name);
    }

    /// Returns whether a keyspace's `meta` key was created by [#authRole].
    public static boolean isAuthRole(byte[] metaKey) {
        return metaKey[PREFIX_BYTES] == TAG_ROLE;
    }

    /// Returns the `meta` key of the second in which a revision was made.
    public static byte[] timeMark(int keyspace, long revision) {
        byte[] key = Arrays.copyOf(meta(keyspace, TAG_TIME_MARK), PREFIX_BYTES + 1 + Long.BYTES);
        putLong(key, PREFIX_BYTES + 1, revision);
        return key;
    }

    /// Returns the revision in a key created by [#timeMark].
    public static long revisionOfTimeMark(byte[] key) {
        return getLong(key, PREFIX_BYTES + 1);
    }

    /// Returns the `meta` key of the second of a keyspace's newest time mark.
    public static byte[] markedSecond(int keyspace) {
        return meta(keyspace, TAG_MARKED_SECOND);
    }

    /// Returns the `meta` key of a keyspace's backup mark.
    public static byte[] backupMark(int keyspace) {
        return meta(keyspace, TAG_BACKUP);
    }

    /// Returns the `meta` key of a keyspace's residence.
    public static byte[] residence(int keyspace) {
        return meta(keyspace, TAG_RESIDENCE);
    }

    /// Writes a big-endian int.
    public static void putInt(byte[] bytes, int at, int value) {
        INT.set(bytes, at, value);
    }

    /// Writes a big-endian long.
    public static void putLong(byte[] bytes, int at, long value) {
        LONG.set(bytes, at, value);
    }

    /// Reads a big-endian int.
    public static int getInt(byte[] bytes, int at) {
        return (int) INT.get(bytes, at);
    }

    /// Reads a big-endian long.
    public static long getLong(byte[] bytes, int at) {
        return (long) LONG.get(bytes, at);
    }

    private static byte[] meta(int keyspace, byte tag) {
        byte[] key = new byte[PREFIX_BYTES + 1];
        putInt(key, 0, keyspace);
        key[PREFIX_BYTES] = tag;
        return key;
    }

    private static byte[] escape(byte[] currentKey, int room) {
        int zeros = 0;
        for (int i = PREFIX_BYTES; i < currentKey.length; i++) {
            if (currentKey[i] == 0) {
                zeros++;
            }
        }
        byte[] key = new byte[currentKey.length + zeros + TERMINATOR_BYTES + room];
        if (zeros == 0) {
            System.arraycopy(currentKey, 0, key, 0, currentKey.length);
            return key;
        }
        System.arraycopy(currentKey, 0, key, 0, PREFIX_BYTES);
        int to = PREFIX_BYTES;
        for (int i = PREFIX_BYTES; i < currentKey.length; i++) {
            key[to++] = currentKey[i];
            if (currentKey[i] == 0) {
                key[to++] = ZERO_ESCAPE;
            }
        }
        return key;
    }
}
