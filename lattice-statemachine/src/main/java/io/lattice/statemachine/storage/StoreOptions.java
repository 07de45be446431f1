package io.lattice.statemachine.storage;

/// The memory, thread and open-file limits of one RocksDB-backed store. They affect only speed and
/// footprint, never the stored data.
///
/// @param blockCacheBytes the size of the caches for uncompressed table blocks, indexes and filters
/// @param memtableBytes the size of the writes held in memory, over all column families, before a
///     flush; also limits how much of the Raft log a restart replays
/// @param recordCacheBytes the heap for caching recently read live records; 0 disables that cache
/// @param headerCacheEntries the number of keys whose newest record header (MVCC metadata) is
///     cached for the next put; a power of two, at least 8; each takes 128 bytes
/// @param backgroundThreads the number of threads for flushes and compactions, at least 2; all
///     stores of a process share them
/// @param maxOpenFiles the number of table files kept open
public record StoreOptions(
        long blockCacheBytes,
        long memtableBytes,
        long recordCacheBytes,
        int headerCacheEntries,
        int backgroundThreads,
        int maxOpenFiles) {
    private static final long MIB = 1L << 20;
    private static final int OPEN_FILES_MIN = 64;
    private static final int OPEN_FILES_MAX = 1024;
    private static final int HEADER_BYTES = 128;

    /// The resident memory of a warm node's code, class metadata, compilers and thread stacks.
    private static final long RUNTIME_BYTES = 200 * MIB;

    /// The options for a store that is only opened to be checked.
    public static final StoreOptions SMALLEST = new StoreOptions(MIB, MIB, 0, 8, 2, OPEN_FILES_MIN);

    /// Rejects sizes with which RocksDB would stall or thrash.
    public StoreOptions {
        requireAtLeast("blockCacheBytes", blockCacheBytes, MIB);
        requireAtLeast("memtableBytes", memtableBytes, MIB);
        requireAtLeast("recordCacheBytes", recordCacheBytes, 0);
        requireAtLeast("headerCacheEntries", headerCacheEntries, 8);
        requireAtLeast("backgroundThreads", backgroundThreads, 2);
        requireAtLeast("maxOpenFiles", maxOpenFiles, OPEN_FILES_MIN);
    }

    /// Returns the options for the only store of this process.
    public static StoreOptions defaults() {
        return shared(1, OPEN_FILES_MAX, 2);
    }

    /// Returns the options for one of several Raft groups in this process ([#forHeap]).
    ///
    /// @param groups the number of groups, including this one
    /// @param tables the number of files that all stores together may keep open
    /// @param threads the number of threads for the flushes and compactions of all stores together
    public static StoreOptions shared(int groups, int tables, int threads) {
        return forHeap(Runtime.getRuntime().maxMemory(), groups, tables, threads);
    }

    /// Returns the number of groups to pass to [#shared] for a store that opens now. An open store
    /// cannot shrink. Later stores therefore get ever smaller fractions, which add up to less than
    /// the fractions of the first ones.
    ///
    /// @param first the number of groups with which the process started
    /// @param open the number of its groups now, including this one
    public static int shares(int first, int open) {
        int initial = Math.max(1, first);
        return open <= initial ? initial : Math.ceilDiv(open * (open - 1), initial);
    }

    /// Returns the options for one group in a process with the given maximum heap, which is a quarter
    /// of the process's memory budget. `docs/performance.md` has a table of the sizes.
    ///
    /// Each cache gets a large share of a small budget, until it has the size that most stores need,
    /// and a small share of a large budget. Outside the heap, the runtime and the network buffers come
    /// first. Memtables need twice their size during a flush. At least a third of the rest is left for
    /// compactions and for the allocator's waste.
    ///
    /// Each group gets an equal fraction, but at least an 8 MiB block cache, 8 MiB of memtables, 1 MiB
    /// for records, 4,096 headers and 128 files. If `tables` is low, the number of files can drop to 64.
    static StoreOptions forHeap(long heap, int groups, int tables, int threads) {
        long records = Math.clamp(64 * MIB, heap / 64, heap / 8);
        long headers = Math.clamp(32 * MIB, heap / 128, heap / 12) / HEADER_BYTES;
        long networkBuffers = heap / 2;
        long rest = Math.max(0, 3 * heap - RUNTIME_BYTES - networkBuffers);
        long blocks = Math.clamp(256 * MIB, rest / 8, rest / 3);
        long memtables = Math.clamp(24 * MIB, rest / 64, rest / 6);
        // Unlike a cache, a memtable fills whatever the store's size, and 32 MiB of log flush it
        // anyway.
        long memtableMax = Math.clamp(rest / 1024, 24 * MIB, 64 * MIB);
        return new StoreOptions(
                Math.max(8 * MIB, blocks / groups),
                Math.clamp(memtables / groups, 8 * MIB, memtableMax),
                Math.max(MIB, records / groups),
                Math.max(1 << 12, (int) Long.highestOneBit(Long.highestOneBit(headers) / groups)),
                threads,
                Math.max(
                        OPEN_FILES_MIN,
                        Math.min(tables / groups, Math.max(128, OPEN_FILES_MAX / groups))));
    }

    private static void requireAtLeast(String name, long found, long least) {
        if (found < least) {
            throw new IllegalArgumentException(
                    name + " is " + found + ", must be at least " + least);
        }
    }
}
