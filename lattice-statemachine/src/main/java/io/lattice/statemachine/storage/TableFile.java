package io.lattice.statemachine.storage;

import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies one RocksDB table, whether or not a database has it open. Any thread may do so.
public final class TableFile {
    private static final Logger LOG = LoggerFactory.getLogger(TableFile.class);
    private static final long CACHE_BYTES = 1 << 20;

    private TableFile() {}

    /// Returns whether a file has the name of a table.
    public static boolean isTable(Path file) {
        return file.toString().endsWith(".sst");
    }

    /// Reads a whole table from the file system, and verifies the checksums of its blocks. It
    /// neither uses nor fills the caches of any store, and does not decompress the data. After an I/O
    /// error it tries once more.
    ///
    /// @throws DamagedFileException if a checksum fails, the file is missing, or the medium fails a read again
    /// @throws StorageException if the file cannot be read for another reason
    public static void verify(Path table) {
        NativeLibrary.load();
        try {
            try {
                read(table);
            } catch (RocksDBException first) {
                if (!RocksFailures.hasCode(first, Status.Code.IOError)) {
                    throw first;
                }
                read(table);
                LOG.warn(
                        "{} was read only at the second attempt: {} (check this node's disk and its kernel log; nothing else needs doing unless this repeats)",
                        table,
                        first.getMessage());
            }
        } catch (RocksDBException e) {
            if (Files.notExists(table)) {
                throw new DamagedFileException(table, "it is missing", e);
            }
            if (RocksFailures.hasCode(e, Status.Code.IOError) && !RocksFailures.isFailedRead(e)) {
                throw new StorageException("cannot read " + table + ": " + e.getMessage(), e);
            }
            // A damaged footer may also look like a format that RocksDB does not support.
            throw new DamagedFileException(table, String.valueOf(e.getMessage()), e);
        }
    }

    private static void read(Path table) throws RocksDBException {
        // RocksDB reads the partitions of a filter only to load them into a cache.
        try (Cache cache = new LRUCache(CACHE_BYTES, 0);
                BloomFilter filter = new BloomFilter();
                Options options =
                        new Options()
                                .setTableFormatConfig(
                                        new BlockBasedTableConfig()
                                                .setBlockCache(cache)
                                                .setFilterPolicy(filter));
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(table.toString());
            reader.verifyChecksum();
        }
    }
}
