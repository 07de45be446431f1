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

/// How the column families are laid out in RocksDB, and the native objects that must live as long as the database.
final class Schema implements AutoCloseable {
    private static final int BLOOM_BITS_PER_KEY = 10;
    private static final int BLOCK_BYTES = 8 << 10;
    private static final long TARGET_FILE_BYTES = 64L << 20;
    private static final double MEMTABLE_BLOOM_SHARE = 0.05;
    private static final long MAX_LOG_BYTES = 8L << 20;
    private static final int KEPT_LOGS = 4;
    private static final int OPENING_THREADS = 2;
    private static final long SHARD_BYTES_MIN = 32L << 20;

    /// By so much the list of tables grows on the disk. The default takes 4 MiB for each store.
    private static final long MANIFEST_STEP_BYTES = 64L << 10;

    private static final String NEVER_SECONDS = "4294967295";

    /// A table with so many deletions among neighbours, half of all, is compacted before its turn: whoever reads a range passes
    /// over each. More than a flush has where clients delete keys one by one.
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
                        // The Raft log is the write-ahead log; without one of its own RocksDB must
                        // flush all families
                        // at one point in time, or a restart would see half of an entry.
                        .setAtomicFlush(true)
                        .setMaxBackgroundJobs(options.backgroundThreads())
                        .setMaxOpenFiles(options.maxOpenFiles())
                        // By default 16 for each family, even for one without tables.
                        .setMaxFileOpeningThreads(OPENING_THREADS)
                        .setManifestPreallocationSize(MANIFEST_STEP_BYTES)
                        .setDbWriteBufferSize(options.memtableBytes())
                        // One apply thread writes: the plain memtable insert is cheaper than the
                        // concurrent one, and
                        // finds the place of ascending event keys at once.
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

    /// Into two to the power of how many parts the cache is divided. RocksDB would make parts too small for the filters and indexes
    /// of tables that earlier versions wrote as one block each.
    private static int shardBits(long cacheBytes) {
        return Math.max(0, Long.SIZE - 1 - Long.numberOfLeadingZeros(cacheBytes / SHARD_BYTES_MIN));
    }

    DBOptions database() {
        return database;
    }

    /// RocksDB's `default` family first, then [Family] in its order.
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

    /// By default RocksDB writes tables anew that reached the last level without a merge, only to save the sequence numbers in
    /// them. Tables of events always get there so: they would all be written twice. RocksDB's API for Java has no setter.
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

    /// The same options, with tables that are compacted once they hold many deletions. RocksDB's API for Java takes that for all options
    /// of a database only.
    private ColumnFamilyOptions tidied(ColumnFamilyOptions family) {
        try (family;
                Options all = new Options(database, family)) {
            all.setTablePropertiesCollectorFactory(List.of(deletions));
            return new ColumnFamilyOptions(all);
        }
    }

    /// @param sought whether keys that aren't there are often looked for. A filter spares the search in a memtable then, and takes its
    ///     share of all memtables' bytes, which are touched when the memtable is made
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
