package io.lattice.statemachine.storage;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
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
    private static final int BLOCK_BYTES = 8 << 10;
    private static final long TARGET_FILE_BYTES = 64L << 20;
    private static final double MEMTABLE_BLOOM_SHARE = 0.05;
    private static final long MAX_LOG_BYTES = 8L << 20;
    private static final int KEPT_LOGS = 4;
    private static final int OPENING_THREADS = 2;
    private static final long SHARD_BYTES_MIN = 32L << 20;

    /// The preallocation step of RocksDB's MANIFEST file, which lists the tables. The default would
    /// take 4 MiB per store.
    private static final long MANIFEST_STEP_BYTES = 64L << 10;

    private static final String NEVER_SECONDS = "4294967295";

    /// A table is compacted early if it has this many tombstones within a window of twice as many
    /// entries, because range reads must skip each tombstone. The number is higher than one flush
    /// contains when clients delete keys one by one.
    private static final int DELETIONS_MAX = 1 << 15;

    private final Cache cache;
    private final BloomFilter bloom = new BloomFilter(BLOOM_BITS_PER_KEY);
    private final TablePropertiesCollectorFactory deletions =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                    2 * DELETIONS_MAX, DELETIONS_MAX, 0);
    private final DBOptions database;
    private final List<ColumnFamilyOptions> families = new ArrayList<>();
    private final List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();

    Schema(StoreOptions options) {
        cache = new LRUCache(options.blockCacheBytes(), shardBits(options.blockCacheBytes()));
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
                        .setManifestPreallocationSize(MANIFEST_STEP_BYTES)
                        .setDbWriteBufferSize(options.memtableBytes())
                        // There is a single writer, the apply thread. The plain memtable insert is
                        // cheaper than the concurrent one, and places ascending event keys without
                        // a search.
                        .setAllowConcurrentMemtableWrite(false)
                        .setEnableWriteThreadAdaptiveYield(false)
                        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                        .setMaxLogFileSize(MAX_LOG_BYTES)
                        .setKeepLogFileNum(KEPT_LOGS)
                        .setStatsDumpPeriodSec(0)
                        .setStatsPersistPeriodSec(0);
        add(new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8), options, false);
        for (Family family : Family.values()) {
            add(family.familyName(), options, family == Family.CURRENT);
        }
    }

    /// Returns the base-2 logarithm of the number of cache shards. RocksDB's default shards would
    /// be too small for the single-block filters and indexes of tables written by earlier versions.
    private static int shardBits(long cacheBytes) {
        return Math.max(0, Long.SIZE - 1 - Long.numberOfLeadingZeros(cacheBytes / SHARD_BYTES_MIN));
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
        cache.close();
    }

    /// Returns options that keep RocksDB from rewriting bottommost tables. By default it rewrites
    /// tables that reached the last level without a merge, only to drop their sequence numbers.
    /// Event tables always get there that way, so they would all be written twice. RocksDB's Java
    /// API has no setter for this option.
    private static ColumnFamilyOptions unrewritten() {
        Properties properties = new Properties();
        properties.setProperty("bottommost_file_compaction_delay", NEVER_SECONDS);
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
    /// @param sought whether lookups of absent keys are frequent. If so, a Bloom filter avoids the
    ///     memtable search. The filter's size is a fraction of the total memtable budget, and its
    ///     memory is touched when the memtable is created
    private void add(String name, StoreOptions options, boolean sought) {
        BlockBasedTableConfig table =
                new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setBlockSize(BLOCK_BYTES)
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
                        .setTargetFileSizeBase(TARGET_FILE_BYTES)
                        .setLevelCompactionDynamicLevelBytes(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setMemtablePrefixBloomSizeRatio(sought ? MEMTABLE_BLOOM_SHARE : 0)
                        .setMemtableWholeKeyFiltering(sought);
        families.add(family);
        descriptors.add(new ColumnFamilyDescriptor(name.getBytes(StandardCharsets.UTF_8), family));
    }
}
