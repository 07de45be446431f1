package io.lattice.statemachine.storage;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.TablePropertiesCollectorFactory;

/// Configures the RocksDB database and its column families. It owns the native objects (options,
/// block cache and Bloom filter) that must live as long as the database.
final class Schema implements AutoCloseable {
    private static final int BLOOM_BITS_PER_KEY = 10;
    private static final int TABLE_FORMAT = 7;

    private static final int BLOCK_BYTES = 8 << 10;

    /// Values are looked up one by one in `events`, and each lookup decompresses a whole block.
    private static final int EVENT_BLOCK_BYTES = 4 << 10;

    /// The part of a cache from which data blocks do not evict indexes and filters.
    private static final double INDEX_SHARE = 0.75;

    private static final long EVENT_FILE_BYTES = 64L << 20;

    /// The size of the first sorted level in the families that are written in random order. Each
    /// compaction of level 0 rewrites that whole level, so it should be about as large as a few
    /// flushes. RocksDB's default of 256 MiB suits far larger memtables.
    private static final long KEY_LEVEL_BYTES = 16L << 20;

    /// The size of the tables in the first two sorted levels, and the factor for each further one.
    private static final long KEY_FILE_BYTES = 8L << 20;

    private static final int KEY_FILE_GROWTH = 4;

    /// With the default of two, a checkpoint that begins during a flush stops all writes until that flush ends. The third
    /// stays within twice the budget, because RocksDB cuts a memtable at half the budget while another is being flushed.
    private static final int MEMTABLES_MAX = 3;

    private static final double MEMTABLE_BLOOM_SHARE = 0.05;
    private static final long MAX_LOG_BYTES = 8L << 20;
    private static final int WRITE_BACK_BYTES = 512 << 10;
    private static final int KEPT_LOGS = 4;
    private static final int OPENING_THREADS = 2;

    /// The least sizes of a cache's shards. RocksDB's default shards would be too small for large values,
    /// and for the single-block filters and indexes of tables written by earlier versions.
    private static final long KEY_SHARD_BYTES_MIN = 32L << 20;

    private static final long EVENT_SHARD_BYTES_MIN = 4L << 20;

    /// Each shard has one mutex, so that more shards than this would rarely save a wait.
    private static final int SHARDS_PER_PROCESSOR = 2;

    /// The size at which RocksDB starts its MANIFEST file afresh. Each checkpoint copies and replays that
    /// file, which grows with every flush. The default is 1 GiB.
    private static final long MANIFEST_BYTES_MAX = 4L << 20;

    private static final String NEVER_SECONDS = "4294967295";

    /// How hard RocksDB looks for the cached blocks of a table that it deletes. This is the value
    /// that its documentation suggests. With the default of 0, they stay until the cache is full.
    private static final String UNCACHE_EFFORT = "300";

    /// A table is compacted early if it has this many tombstones within a window of twice as many
    /// entries, because range reads must skip each tombstone. The number is higher than one flush
    /// contains when clients delete keys one by one.
    private static final int DELETIONS_MAX = 1 << 15;

    /// The least size of the cache for `events`, and the bytes of tables for each further byte of
    /// it.
    private static final long EVENT_CACHE_BYTES_MIN = 8L << 20;

    private static final int TABLE_BYTES_PER_CACHED_BYTE = 32;

    /// The cache for `events` gets at least this fraction of both caches, also in a new store.
    private static final int EVENT_CACHE_DIVISOR = 64;

    /// The blocks of all families except `events`. They are few, so the cache grows with the keys.
    private final Cache keyCache;

    /// The blocks of `events`. Most are read once, for a watcher or a list, and would fill any
    /// cache.
    private final Cache eventCache;

    private final BloomFilter bloom = new BloomFilter(BLOOM_BITS_PER_KEY);
    private final TablePropertiesCollectorFactory deletions =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                    2 * DELETIONS_MAX, DELETIONS_MAX, 0);
    private final DBOptions database;
    private final List<ColumnFamilyOptions> families = new ArrayList<>();
    private final List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();

    /// Creates the configuration of one store.
    ///
    /// @param tableBytes the size of the store's tables, whose indexes have to fit into the cache
    Schema(StoreOptions options, long tableBytes) {
        long least =
                Math.max(EVENT_CACHE_BYTES_MIN, options.blockCacheBytes() / EVENT_CACHE_DIVISOR);
        long eventBytes =
                Math.min(
                        options.blockCacheBytes() / 2,
                        Math.max(least, tableBytes / TABLE_BYTES_PER_CACHED_BYTE));
        eventCache = cacheOf(eventBytes, EVENT_SHARD_BYTES_MIN);
        keyCache = cacheOf(options.blockCacheBytes() - eventBytes, KEY_SHARD_BYTES_MIN);
        database =
                new DBOptions()
                        .setCreateIfMissing(true)
                        .setCreateMissingColumnFamilies(true)
                        // The Raft log is the write-ahead log. Without its own, RocksDB must flush
                        // all families atomically, or a restart would see half of an entry.
                        .setAtomicFlush(true)
                        .setMaxBackgroundJobs(options.backgroundThreads())
                        .setMaxOpenFiles(options.maxOpenFiles())
                        // By default 16 for each family, even for one without tables.
                        .setMaxFileOpeningThreads(OPENING_THREADS)
                        // RocksDB would reserve a whole memtable's size for the smallest flush. On
                        // a
                        // nearly full disk, that takes all the space and fails the write.
                        .setAllowFAllocate(false)
                        .setMaxManifestFileSize(MANIFEST_BYTES_MAX)
                        // Without this, a table is written back all at once, and the log's fsyncs
                        // wait for it.
                        .setBytesPerSync(WRITE_BACK_BYTES)
                        .setDbWriteBufferSize(options.memtableBytes())
                        // There is a single writer, the apply thread. The plain memtable insert is
                        // cheaper than the concurrent one, and places ascending event keys without
                        // a search.
                        .setAllowConcurrentMemtableWrite(false)
                        .setEnableWriteThreadAdaptiveYield(false)
                        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                        .setMaxLogFileSize(MAX_LOG_BYTES)
                        .setKeepLogFileNum(KEPT_LOGS)
                        .setListeners(List.of(BackgroundWrites.CHECK))
                        .setStatsDumpPeriodSec(0)
                        .setStatsPersistPeriodSec(0);
        add(new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8), options, null);
        for (Family family : Family.values()) {
            add(family.familyName(), options, family);
        }
    }

    private static Cache cacheOf(long bytes, long shardBytesMin) {
        int shards =
                Math.clamp(
                        bytes / shardBytesMin,
                        1,
                        SHARDS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors());
        int shardBits = Integer.numberOfTrailingZeros(Integer.highestOneBit(shards));
        return new LRUCache(bytes, shardBits, false, INDEX_SHARE);
    }

    DBOptions database() {
        return database;
    }

    /// Returns the descriptors: RocksDB's `default` family first, then each [Family] in order.
    List<ColumnFamilyDescriptor> descriptors() {
        return descriptors;
    }

    @Override
    public void close() {
        for (ColumnFamilyOptions family : families) {
            family.close();
        }
        database.close();
        deletions.close();
        bloom.close();
        keyCache.close();
        eventCache.close();
    }

    /// Returns options that keep RocksDB from rewriting bottommost tables. By default it rewrites
    /// tables that reached the last level without a merge, only to drop their sequence numbers.
    /// Event tables always get there that way, so they would all be written twice. The options
    /// also drop the cached blocks of deleted tables. RocksDB's Java API has no setter for either.
    private static ColumnFamilyOptions unrewritten() {
        Properties properties = new Properties();
        properties.setProperty("bottommost_file_compaction_delay", NEVER_SECONDS);
        properties.setProperty("uncache_aggressiveness", UNCACHE_EFFORT);
        ColumnFamilyOptions options =
                ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties);
        if (options == null) {
            throw new StorageException("RocksDB doesn't know the options " + properties);
        }
        return options;
    }

    /// Returns the given options, extended so that tables with many tombstones are compacted.
    /// RocksDB's Java API accepts this setting only on the combined options of a database.
    private ColumnFamilyOptions tidied(ColumnFamilyOptions family) {
        try (family;
                Options all = new Options(database, family)) {
            all.setTablePropertiesCollectorFactory(List.of(deletions));
            return new ColumnFamilyOptions(all);
        }
    }

    /// Adds a column family.
    ///
    /// @param kind null for RocksDB's `default` family
    private void add(String name, StoreOptions options, @Nullable Family kind) {
        boolean events = kind == Family.EVENTS;
        // Lookups of absent keys are frequent there, so a Bloom filter avoids the memtable search.
        // Its size is a fraction of the memtable budget, and is touched when a memtable is created.
        boolean sought = kind == Family.CURRENT;
        BlockBasedTableConfig table =
                new BlockBasedTableConfig()
                        // Earlier releases read the tables after a rollback, and in checkpoints.
                        .setFormatVersion(TABLE_FORMAT)
                        .setBlockCache(events ? eventCache : keyCache)
                        .setBlockSize(events ? EVENT_BLOCK_BYTES : BLOCK_BYTES)
                        .setFilterPolicy(bloom)
                        // As one block, the filter or index of a table with millions of keys
                        // doesn't fit into the cache, and is read from the disk for each key.
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPartitionFilters(true)
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setPinL0FilterAndIndexBlocksInCache(true);
        ColumnFamilyOptions family =
                tidied(unrewritten())
                        .setTableFormatConfig(table)
                        .setWriteBufferSize(options.memtableBytes())
                        .setMaxWriteBufferNumber(MEMTABLES_MAX)
                        .setLevelCompactionDynamicLevelBytes(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setMemtablePrefixBloomSizeRatio(sought ? MEMTABLE_BLOOM_SHARE : 0)
                        .setMemtableWholeKeyFiltering(sought);
        if (events) {
            // Every event that is looked up exists, so the filters of the last level save nothing.
            family.setOptimizeFiltersForHits(true).setTargetFileSizeBase(EVENT_FILE_BYTES);
        } else {
            family.setMaxBytesForLevelBase(KEY_LEVEL_BYTES)
                    .setTargetFileSizeBase(KEY_FILE_BYTES)
                    .setTargetFileSizeMultiplier(KEY_FILE_GROWTH);
        }
        families.add(family);
        descriptors.add(new ColumnFamilyDescriptor(name.getBytes(StandardCharsets.UTF_8), family));
    }
}
