package io.lattice.statemachine.storage;

import java.util.Arrays;
import java.util.function.IntFunction;

/// Collects the writes of one atomic RocksDB batch. One thread owns it, and can reuse it after
/// [#clear()].
///
/// It builds RocksDB's own batch representation (`db/write_batch.cc`) in one Java array. A native
/// call for each put would cost more than the put itself, so the whole batch is passed to RocksDB
/// at once.
///
/// The layout starts with an 8-byte sequence number, which RocksDB fills in, and a 4-byte count,
/// little-endian. Each write follows as a tag, the column family's id, the key and, for a put, the
/// value. Keys and values are prefixed with their length as a varint.
public final class WriteBuffer {
    private static final int HEADER_BYTES = 12;
    private static final int COUNT_AT = 8;
    private static final byte TAG_DELETE = 0x4;
    private static final byte TAG_PUT = 0x5;
    private static final byte TAG_DELETE_RANGE = 0xE;
    private static final int VARINT_BYTES = 5;
    private static final int SHRINK_ABOVE_BYTES = 4 << 20;
    private static final int INITIAL_BYTES = 64 << 10;
    private static final int INITIAL_WRITES = 256;
    private static final int FIELDS = 3;

    private final int[] familyIds;
    private byte[] bytes = new byte[INITIAL_BYTES];
    private int length = HEADER_BYTES;
    private int count;

    /// The family's slot, the keyspace and the size of each write.
    private int[] writes = new int[INITIAL_WRITES * FIELDS];

    WriteBuffer(int[] familyIds) {
        this.familyIds = familyIds;
    }

    /// Sets a key.
    public void put(Family family, byte[] key, byte[] value) {
        begin(TAG_PUT, family, key, value.length);
        appendVarint(value.length);
        System.arraycopy(value, 0, bytes, length, value.length);
        length += value.length;
    }

    /// Sets a key to a value given in two parts.
    public void put(Family family, byte[] key, byte[] head, byte[] tail) {
        begin(TAG_PUT, family, key, head.length + tail.length);
        appendVarint(head.length + tail.length);
        System.arraycopy(head, 0, bytes, length, head.length);
        length += head.length;
        System.arraycopy(tail, 0, bytes, length, tail.length);
        length += tail.length;
    }

    /// Removes a key; nothing happens if it isn't there.
    public void delete(Family family, byte[] key) {
        begin(TAG_DELETE, family, key, 0);
    }

    /// Removes the keys in `[lower, upper)`, including those that this batch has set so far.
    public void deleteRange(Family family, byte[] lower, byte[] upper) {
        begin(TAG_DELETE_RANGE, family, lower, upper.length);
        appendVarint(upper.length);
        System.arraycopy(upper, 0, bytes, length, upper.length);
        length += upper.length;
    }

    /// Returns the number of writes collected.
    public int count() {
        return count;
    }

    int count(Family family) {
        int found = 0;
        for (int at = 0; at < count * FIELDS; at += FIELDS) {
            found += writes[at] == family.slot() ? 1 : 0;
        }
        return found;
    }

    /// Adds the size of each write, minus a constant, to its keyspace's sums. Those are indexed by slot.
    void addSizes(IntFunction<long[]> sumsOfKeyspace, int deduction) {
        int at = 0;
        while (at < count * FIELDS) {
            int keyspace = writes[at + 1];
            long[] sums = sumsOfKeyspace.apply(keyspace);
            for (; at < count * FIELDS && writes[at + 1] == keyspace; at += FIELDS) {
                sums[writes[at]] += writes[at + 2] - deduction;
            }
        }
    }

    /// Returns the current length of the batch, for a later rollback with [#truncate(int, int)].
    public int length() {
        return length;
    }

    /// Rolls the batch back to an earlier [#length()] and [#count()].
    public void truncate(int toLength, int toCount) {
        if (toLength < HEADER_BYTES || toLength > length || toCount > count) {
            throw new IllegalArgumentException(
                    "internal error: cannot cut a batch of " + length + " bytes to " + toLength);
        }
        length = toLength;
        count = toCount;
    }

    /// Empties the batch, and frees its buffer if that has grown unusually large.
    public void clear() {
        length = HEADER_BYTES;
        count = 0;
        if (bytes.length > SHRINK_ABOVE_BYTES) {
            bytes = new byte[INITIAL_BYTES];
            writes = new int[INITIAL_WRITES * FIELDS];
        }
    }

    byte[] toRepresentation() {
        for (int i = 0; i < Integer.BYTES; i++) {
            bytes[COUNT_AT + i] = (byte) (count >>> (Byte.SIZE * i));
        }
        return Arrays.copyOf(bytes, length);
    }

    /// Appends a write up to its value, and makes room for that.
    private void begin(byte tag, Family family, byte[] key, int valueBytes) {
        reserve(key.length + valueBytes);
        int at = count * FIELDS;
        if (at == writes.length) {
            writes = Arrays.copyOf(writes, 2 * at);
        }
        writes[at] = family.slot();
        writes[at + 1] = key.length < Integer.BYTES ? 0 : KeyCodec.keyspaceOf(key);
        writes[at + 2] = key.length + valueBytes;
        bytes[length++] = tag;
        appendVarint(familyIds[family.slot()]);
        appendVarint(key.length);
        System.arraycopy(key, 0, bytes, length, key.length);
        length += key.length;
        count++;
    }

    private void appendVarint(int value) {
        int rest = value;
        while ((rest & ~0x7F) != 0) {
            bytes[length++] = (byte) ((rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    private void reserve(int contentBytes) {
        long needed = (long) length + 1 + 3 * VARINT_BYTES + contentBytes;
        if (needed <= bytes.length) {
            return;
        }
        if (needed > Integer.MAX_VALUE - Long.BYTES) {
            throw new StorageException("a write batch cannot exceed 2 GiB");
        }
        long doubled = Math.min(2L * bytes.length, Integer.MAX_VALUE - Long.BYTES);
        bytes = Arrays.copyOf(bytes, (int) Math.max(needed, doubled));
    }
}
