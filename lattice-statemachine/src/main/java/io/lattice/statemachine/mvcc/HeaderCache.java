package io.lattice.statemachine.mvcc;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Caches the record headers (revisions, version and lease) of recently changed keys, so that
/// another put of such a key needs no read from the store. It holds no values and uses few arrays,
/// so it is small and cheap for the garbage collector to trace.
///
/// The cache is eight-way set-associative: a key can be in one of eight slots, which are evicted
/// round-robin. Each slot has a one-byte tag from its key's hash, so a lookup usually compares one
/// slot instead of all eight.
///
/// The cache is only an optimization; on a miss the store is read. The apply thread owns it.
public final class HeaderCache {
    /// The result of [#find] for a key that is known not to exist.
    static final byte[] ABSENT = new byte[0];

    private static final int WAYS = Long.BYTES;
    private static final int SLOT_BYTES = 128;
    private static final int STATE_AT = 0;
    private static final int KEY_BYTES_AT = 1;
    private static final int HEADER_AT = 2;
    private static final int KEY_AT = HEADER_AT + RecordCodec.HEADER_BYTES;
    private static final int MAX_KEY_BYTES = SLOT_BYTES - KEY_AT;
    private static final byte LIVE = 1;
    private static final byte GONE = 2;
    private static final long LOW_BITS = 0x0101_0101_0101_0101L;
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;
    private static final int TAG_BITS = 7;
    private static final long TAKEN = 0x80;

    /// The eight slots of each set, in one array per set. An array is allocated on first use, so a
    /// small store needs few of them.
    private final byte[][] sets;

    /// The eight tags of each set, with the first slot in the lowest byte. A tag is 0 for an empty
    /// slot, and otherwise contains part of the key's hash.
    private final long[] tags;

    private final byte[] nextWay;
    private final int setMask;

    /// Creates an empty cache.
    ///
    /// @param entries the capacity in keys, a power of two and at least 8; each entry takes 128
    ///     bytes
    public HeaderCache(int entries) {
        if (Integer.bitCount(entries) != 1 || entries < WAYS) {
            throw new IllegalArgumentException(
                    entries + " entries is not a power of two from " + WAYS + " up");
        }
        sets = new byte[entries / WAYS][];
        Arrays.fill(sets, ABSENT);
        tags = new long[sets.length];
        nextWay = new byte[sets.length];
        setMask = sets.length - 1;
    }

    /// Returns the header of the key's live record, [#ABSENT] if there is none, or null on a miss.
    byte @Nullable [] find(byte[] key) {
        int hash = hashOf(key);
        int way = wayOf(key, hash);
        if (way < 0) {
            return null;
        }
        byte[] slots = sets[setOf(hash)];
        int slot = way * SLOT_BYTES;
        return slots[slot + STATE_AT] == LIVE
                ? Arrays.copyOfRange(slots, slot + HEADER_AT, slot + KEY_AT)
                : ABSENT;
    }

    /// Returns whether the cache knows that the key has no live record.
    boolean isAbsent(byte[] key) {
        int hash = hashOf(key);
        int way = wayOf(key, hash);
        return way >= 0 && sets[setOf(hash)][way * SLOT_BYTES + STATE_AT] != LIVE;
    }

    /// Caches the header of the key's live record, or the key's absence if `record` is null.
    void note(byte[] key, byte @Nullable [] record) {
        if (key.length > MAX_KEY_BYTES) {
            return;
        }
        int hash = hashOf(key);
        int set = setOf(hash);
        int way = wayOf(key, hash);
        if (way < 0) {
            way = nextWay[set];
            nextWay[set] = (byte) ((way + 1) % WAYS);
            int shift = way * Byte.SIZE;
            tags[set] = (tags[set] & ~(0xFFL << shift)) | (tagOf(hash) << shift);
        }
        if (sets[set].length == 0) {
            sets[set] = new byte[WAYS * SLOT_BYTES];
        }
        byte[] slots = sets[set];
        int slot = way * SLOT_BYTES;
        slots[slot + STATE_AT] = record == null ? GONE : LIVE;
        slots[slot + KEY_BYTES_AT] = (byte) key.length;
        if (record != null) {
            System.arraycopy(record, 0, slots, slot + HEADER_AT, RecordCodec.HEADER_BYTES);
        }
        System.arraycopy(key, 0, slots, slot + KEY_AT, key.length);
    }

    /// Marks a key as deleted if it is cached. An uncached key is not worth evicting another one.
    void forget(byte[] key) {
        if (key.length <= MAX_KEY_BYTES && wayOf(key, hashOf(key)) >= 0) {
            note(key, null);
        }
    }

    /// Returns the key's slot in its set, or -1 if the key is not cached.
    private int wayOf(byte[] key, int hash) {
        int set = setOf(hash);
        // A zero byte in `differences` marks a matching tag. The zero-byte test never misses a
        // match, but may falsely report a byte above one.
        long differences = tags[set] ^ (tagOf(hash) * LOW_BITS);
        long candidates = (differences - LOW_BITS) & ~differences & HIGH_BITS;
        while (candidates != 0) {
            int way = Long.numberOfTrailingZeros(candidates) / Byte.SIZE;
            if (holds(sets[set], way * SLOT_BYTES, key)) {
                return way;
            }
            candidates &= candidates - 1;
        }
        return -1;
    }

    private static boolean holds(byte[] slots, int slot, byte[] key) {
        return slots[slot + KEY_BYTES_AT] == key.length
                && Arrays.equals(
                        slots, slot + KEY_AT, slot + KEY_AT + key.length, key, 0, key.length);
    }

    private static int hashOf(byte[] key) {
        return Arrays.hashCode(key) * 0x9E3779B9;
    }

    private int setOf(int hash) {
        return (hash ^ (hash >>> 15)) & setMask;
    }

    private static long tagOf(int hash) {
        return TAKEN | (hash >>> (Integer.SIZE - TAG_BITS));
    }
}
