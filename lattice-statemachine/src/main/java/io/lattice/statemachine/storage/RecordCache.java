package io.lattice.statemachine.storage;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// Caches the live records (value and MVCC metadata) of recently read keys, so that repeated reads
/// need no RocksDB lookup. Records larger than 16 KiB are not cached.
///
/// A hit is exactly what the store holds in the reader's view, the snapshot that it reads from.
/// Each cached record is tagged with a log index. A log entry's writes reach the cache before any
/// view shows them, so a cached record is never stale for any view. A record that is newer than the
/// reader's view, for example because its entry is still being applied, counts as a miss.
///
/// Readers insert the records that they had to look up. The apply thread only replaces or removes
/// records that are already cached. A slow reader must not insert a record that an entry has
/// overwritten meanwhile. To prevent that, the apply thread announces each entry before it touches
/// any key ([#begin]), and both sides update a key under that key's lock.
///
/// The cache is bounded in bytes. When it is full, a rotating index evicts slots in turn. Any
/// thread may use it, but only the apply thread may call [#begin] and [#replace].
public final class RecordCache {
    /// Larger records are not cached. The cache mainly saves the lookup, and a large record would
    /// evict many others.
    private static final int RECORD_BYTES_MAX = 16 << 10;

    /// Heap overhead of an entry and its arrays, excluding their content.
    private static final int OVERHEAD_BYTES = 80;

    private static final int SLOT_BYTES_EXPECTED = 256;
    private static final int LOCKS = 64;

    private final AtomicReferenceArray<@Nullable Entry> slots;
    private final int mask;
    private volatile long bytesMax;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger hand = new AtomicInteger();
    private final AtomicInteger turns = new AtomicInteger();
    private final Object[] locks = new Object[LOCKS];

    /// The newest log entry whose writes may have reached the cache.
    private volatile long applying = -1;

    private static final class Entry {
        private final byte[] key;
        private final byte[] record;

        /// The index of the last log entry that the record is known to reflect.
        private final long index;

        Entry(byte[] key, byte[] record, long index) {
            this.key = key;
            this.record = record;
            this.index = index;
        }

        private int bytes() {
            return key.length + record.length + OVERHEAD_BYTES;
        }
    }

    /// Creates an empty cache.
    ///
    /// @param bytesMax the heap that the records may use; 0 disables the cache
    public RecordCache(long bytesMax) {
        this.bytesMax = bytesMax;
        int wanted = Math.clamp(bytesMax / SLOT_BYTES_EXPECTED, 2, 1 << 24);
        int count = Integer.highestOneBit(wanted);
        this.slots = new AtomicReferenceArray<>(count);
        this.mask = count - 1;
        Arrays.setAll(locks, _ -> new Object());
    }

    /// Returns the key's live record as of a log index, or null on a cache miss.
    public byte @Nullable [] find(byte[] key, long index) {
        int hash = hash(key);
        Entry found = slots.get(firstSlot(hash));
        if (found == null || !Arrays.equals(found.key, key)) {
            found = slots.get(secondSlot(hash));
            if (found == null || !Arrays.equals(found.key, key)) {
                return null;
            }
        }
        return found.index <= index ? found.record : null;
    }

    /// Caches the live record that a reader found in the store as of a log index, unless a later
    /// entry may have changed it.
    public void offer(byte[] key, byte[] record, long index) {
        if (record.length > RECORD_BYTES_MAX || bytesMax == 0) {
            return;
        }
        int hash = hash(key);
        synchronized (lock(hash)) {
            if (applying > index || slotOf(key, hash) >= 0) {
                return;
            }
            set(slotToFill(hash), new Entry(key, record, index));
        }
        evictExcess();
    }

    /// Changes the heap that the records may use, and evicts those that no longer fit.
    public void limit(long newBytesMax) {
        bytesMax = newBytesMax;
        evictExcess();
    }

    private void evictExcess() {
        while (bytes.get() > bytesMax) {
            // Eviction needs no lock, because an evicted record is just read from the store again.
            set(hand.getAndIncrement() & mask, null);
        }
    }

    /// Returns an empty one of the key's two slots, or else one of them pseudo-randomly. An evicted
    /// key thus finds its other slot empty sooner or later. If the first slot were always chosen,
    /// two keys could evict each other forever.
    private int slotToFill(int hash) {
        int first = firstSlot(hash);
        int second = secondSlot(hash);
        if (slots.get(first) == null) {
            return first;
        }
        if (slots.get(second) == null) {
            return second;
        }
        // Choose each slot half of the time, in a sequence that no workload follows.
        return turns.getAndIncrement() * 0x9E3779B9 < 0 ? first : second;
    }

    /// Announces the log entry that is applied next.
    public void begin(long index) {
        applying = index;
    }

    /// Updates or removes a key's cached record after the announced entry has changed the key.
    ///
    /// @param record the written record, or null if the key was deleted
    public void replace(byte[] key, byte @Nullable [] record, long index) {
        int hash = hash(key);
        synchronized (lock(hash)) {
            int slot = slotOf(key, hash);
            if (slot >= 0) {
                set(
                        slot,
                        record == null || record.length > RECORD_BYTES_MAX
                                ? null
                                : new Entry(key, record, index));
            }
        }
    }

    /// Returns the heap that the records use, in bytes.
    long bytes() {
        return bytes.get();
    }

    /// Returns the slot that holds the key, or -1. The caller holds the key's lock. Another key's
    /// record may still take the slot concurrently.
    private int slotOf(byte[] key, int hash) {
        int first = firstSlot(hash);
        if (holds(first, key)) {
            return first;
        }
        int second = secondSlot(hash);
        return holds(second, key) ? second : -1;
    }

    private boolean holds(int slot, byte[] key) {
        Entry entry = slots.get(slot);
        return entry != null && Arrays.equals(entry.key, key);
    }

    private void set(int slot, @Nullable Entry entry) {
        Entry old = slots.getAndSet(slot, entry);
        bytes.addAndGet((entry == null ? 0 : entry.bytes()) - (old == null ? 0 : old.bytes()));
    }

    private Object lock(int hash) {
        return locks[hash & (LOCKS - 1)];
    }

    private int firstSlot(int hash) {
        return hash & mask;
    }

    private int secondSlot(int hash) {
        return ((hash * 0x9E3779B9) >>> 7) & mask;
    }

    private static int hash(byte[] key) {
        int hash = Arrays.hashCode(key) * 0x85EBCA6B;
        return hash ^ (hash >>> 15);
    }
}
