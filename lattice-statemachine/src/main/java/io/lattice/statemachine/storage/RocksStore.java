package io.lattice.statemachine.storage;

import com.google.common.collect.Maps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Wraps one RocksDB database in one directory. Writes are atomic batches, and RocksDB's
/// write-ahead log is disabled.
///
/// A write is visible at once and durable after the next flush. All column families are flushed at
/// the same batch boundary, so after a crash the database reopens in the complete state after some
/// earlier batch.
///
/// Any thread may call any method except [#close()], which the owner calls once.
public final class RocksStore implements StoreReader, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStore.class);
    private static final long CLOSE_WAIT_MS = 30_000;

    private final Path directory;
    private final RocksFailures failures;
    private final Schema schema;
    private final RocksDB database;
    private final List<ColumnFamilyHandle> handles;
    private final ColumnFamilyHandle[] familyHandles =
            new ColumnFamilyHandle[Family.values().length];
    private final int[] familyIds = new int[Family.values().length];
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final ReadOptions liveOptions = new ReadOptions();
    private final UnflushedBytes unflushed =
            new UnflushedBytes(
                    () -> property(Family.META, "rocksdb.num-entries-active-mem-table"),
                    () -> property(Family.META, "rocksdb.num-immutable-mem-table") > 0);

    private final Object snapshotLock = new Object();
    private int openSnapshots;

    /// Slow calls from other threads hold the read lock, and [#close()] takes the write lock.
    private final ReadWriteLock lifecycle = new ReentrantReadWriteLock();

    private boolean closed;

    /// The compactions that [#reclaim] has in flight, which closing cancels. Also guards `closing`.
    private final Set<CompactRangeOptions> reclaiming =
            Collections.newSetFromMap(new IdentityHashMap<>());

    private boolean closing;

    private RocksStore(
            Path directory, Schema schema, RocksDB database, List<ColumnFamilyHandle> handles) {
        this.directory = directory;
        this.failures = new RocksFailures(directory);
        this.schema = schema;
        this.database = database;
        this.handles = handles;
        for (Family family : Family.values()) {
            ColumnFamilyHandle handle = handles.get(family.slot() + 1);
            familyHandles[family.slot()] = handle;
            familyIds[family.slot()] = handle.getID();
        }
    }

    /// Opens the database in `directory`, creating both if absent.
    ///
    /// @throws StorageException if another process has locked it, if it is not a Lattice store, or
    ///     if it cannot be read
    public static RocksStore open(Path directory, StoreOptions options) {
        return open(directory, options, false);
    }

    /// Opens a database read-only, without taking its lock or changing any file.
    ///
    /// @throws StorageException if there is no database or it cannot be read
    public static RocksStore openReadOnly(Path directory, StoreOptions options) {
        return open(directory, options, true);
    }

    /// Tries twice. After one failed system call, RocksDB may report something else, such as a missing
    /// column family or a corrupt MANIFEST. If the error lasts, [StoreDirectory] names it.
    private static RocksStore open(Path directory, StoreOptions options, boolean readOnly) {
        try {
            return openOnce(directory, options, readOnly);
        } catch (StorageException first) {
            if (!readOnly) {
                StoreDirectory.dropUnreadableIdentity(directory);
            }
            RocksStore store = openOnce(directory, options, readOnly);
            LOG.warn(
                    "the store was opened only at the second attempt: {} (check this node's disk and its kernel log; nothing else needs doing unless this repeats)",
                    first.getMessage());
            return store;
        }
    }

    private static RocksStore openOnce(Path directory, StoreOptions options, boolean readOnly) {
        NativeLibrary.load();
        Schema schema = new Schema(options, StoreDirectory.tableBytes(directory));
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try {
            if (readOnly) {
                StoreDirectory.requireUnemptied(directory);
            } else {
                FileTrees.createDirectories(directory);
            }
            StoreDirectory.requireOwn(directory);
            String path = directory.toString();
            List<ColumnFamilyDescriptor> descriptors = schema.descriptors();
            DBOptions databaseOptions = schema.database();
            RocksDB database =
                    readOnly
                            ? RocksDB.openReadOnly(databaseOptions, path, descriptors, handles)
                            : RocksDB.open(databaseOptions, path, descriptors, handles);
            return new RocksStore(directory, schema, database, handles);
        } catch (IOException | RocksDBException e) {
            schema.close();
            throw openingFailed(directory, e);
        } catch (StorageException e) {
            schema.close();
            throw e;
        }
    }

    private static StorageException openingFailed(Path directory, Exception cause) {
        if (cause instanceof RocksDBException failure
                && new RocksFailures(directory).translateRead(failure)
                        instanceof DamagedFileException damage) {
            return damage;
        }
        String found = RocksFailures.describe(cause);
        // A lock file that cannot even be opened is the disk's failure.
        if (found.contains("LOCK") && !found.contains("open a file for lock")) {
            return new StorageException(
                    "the store in "
                            + directory
                            + " is in use by another process ("
                            + found
                            + "). Stop that process, or use another data directory.",
                    cause);
        }
        return new StorageException("cannot open the store in " + directory + ": " + found, cause);
    }

    /// Sets the listener for each failed read and each sign of damage. It runs on the thread that
    /// meets the failure, before the exception is thrown.
    public void reportFailuresTo(Consumer<StorageException> listener) {
        failures.reportTo(listener);
    }

    /// Returns an empty write batch for this store.
    public WriteBuffer newBuffer() {
        return new WriteBuffer(familyIds);
    }

    /// Applies a batch atomically.
    public void write(WriteBuffer buffer) {
        try (WriteBatch batch = new WriteBatch(buffer.toRepresentation())) {
            database.write(writeOptions, batch);
            unflushed.add(buffer);
        } catch (RocksDBException e) {
            throw failures.of("write to", e);
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return get(family, liveOptions, key);
    }

    @Override
    public byte @Nullable [] start(Family family, byte[] key, int bytes) {
        return start(family, liveOptions, key, bytes);
    }

    @Override
    public Cursor cursor(Family family, byte[] lower, byte[] upper) {
        return cursor(family, liveOptions, lower, upper, true);
    }

    @Override
    public Cursor passingCursor(Family family, byte[] lower, byte[] upper) {
        return cursor(family, liveOptions, lower, upper, false);
    }

    Path directory() {
        return directory;
    }

    /// Returns the options with which a family's tables are written. The caller closes them.
    Options tableOptions(Family family) {
        return new Options(
                schema.database(), schema.descriptors().get(family.slot() + 1).getOptions());
    }

    /// Moves finished tables into a family.
    void ingest(Family family, List<String> tables) {
        try (IngestExternalFileOptions options = new IngestExternalFileOptions()) {
            database.ingestExternalFile(
                    familyHandles[family.slot()], tables, options.setMoveFiles(true));
        } catch (RocksDBException e) {
            throw failures.of("add tables to", e);
        }
    }

    /// Returns a snapshot of the newest state. The caller holds its first reference.
    public StoreSnapshot snapshot() {
        synchronized (snapshotLock) {
            openSnapshots++;
        }
        Snapshot snapshot = database.getSnapshot();
        return new StoreSnapshot(this, snapshot, new ReadOptions().setSnapshot(snapshot));
    }

    void free(Snapshot snapshot, ReadOptions options) {
        options.close();
        database.releaseSnapshot(snapshot);
        snapshot.close();
        synchronized (snapshotLock) {
            openSnapshots--;
            snapshotLock.notifyAll();
        }
    }

    /// Returns the value of a key, or null if there is none.
    ///
    /// @throws NotInMemoryException if a disk read is needed and the options forbid it
    byte @Nullable [] get(Family family, ReadOptions options, byte[] key) {
        try {
            return database.get(familyHandles[family.slot()], options, key);
        } catch (RocksDBException e) {
            if (RocksFailures.hasCode(e, Status.Code.Incomplete)) {
                throw new NotInMemoryException();
            }
            throw failures.ofRead(e);
        }
    }

    List<byte @Nullable []> getAll(Family family, ReadOptions options, List<byte[]> keys) {
        try {
            List<byte @Nullable []> values =
                    new ArrayList<>(
                            database.multiGetAsList(
                                    options,
                                    Collections.nCopies(keys.size(), familyHandles[family.slot()]),
                                    keys));
            for (int i = 0; i < values.size(); i++) {
                // RocksDB's Java API also returns null for a key whose read has failed.
                if (values.get(i) == null) {
                    values.set(i, get(family, options, keys.get(i)));
                }
            }
            return values;
        } catch (RocksDBException e) {
            throw failures.ofRead(e);
        }
    }

    byte @Nullable [] start(Family family, ReadOptions options, byte[] key, int bytes) {
        try {
            byte[] start = new byte[bytes];
            int found = database.get(familyHandles[family.slot()], options, key, start);
            if (found == RocksDB.NOT_FOUND) {
                return null;
            }
            return found < bytes ? Arrays.copyOf(start, found) : start;
        } catch (RocksDBException e) {
            throw failures.ofRead(e);
        }
    }

    Cursor cursor(Family family, ReadOptions base, byte[] lower, byte[] upper, boolean fillsCache) {
        Slice upperBound = new Slice(upper);
        ReadOptions options =
                new ReadOptions(base).setIterateUpperBound(upperBound).setFillCache(fillsCache);
        Cursor cursor =
                new Cursor(
                        database.newIterator(familyHandles[family.slot()], options),
                        options,
                        upperBound,
                        failures);
        cursor.seek(lower);
        return cursor;
    }

    /// Makes everything written so far durable.
    public void flush() {
        lifecycle.readLock().lock();
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
            requireOpen();
            database.flush(options, handles);
        } catch (RocksDBException e) {
            throw failures.of("flush", e);
        } finally {
            lifecycle.readLock().unlock();
        }
    }

    /// Writes a consistent copy of the store into `target`, which must not exist, using hard links
    /// where the file system allows. The copy is durable when this method returns. Concurrent
    /// writes are safe: the copy ends at some batch boundary.
    public void checkpoint(Path target) {
        HeldDirectory.beforeWrite(target);
        lifecycle.readLock().lock();
        try {
            requireOpen();
            createCheckpoint(target);
        } catch (RocksDBException e) {
            throw failures.of("checkpoint", e);
        } finally {
            lifecycle.readLock().unlock();
        }
        try {
            syncCheckpoint(target);
        } catch (IOException e) {
            throw new StorageException(
                    "cannot sync the checkpoint " + target + ": " + e.getMessage(), e);
        }
    }

    private void createCheckpoint(Path target) throws RocksDBException {
        try (Checkpoint checkpoint = Checkpoint.create(database)) {
            checkpoint.createCheckpoint(target.toString());
        }
    }

    /// Fsyncs a checkpoint's small files and directories. Tables were fsynced when they were
    /// written.
    private static void syncCheckpoint(Path target) throws IOException {
        try (Stream<Path> files = Files.list(target)) {
            for (Path file : files.filter(f -> !f.toString().endsWith(".sst")).toList()) {
                FileTrees.sync(file);
            }
        }
        FileTrees.sync(target);
        Path parent = target.toAbsolutePath().getParent();
        if (parent != null) {
            FileTrees.sync(parent);
        }
    }

    /// Returns the tables that hold the store's data now, or none if the store is closed. A
    /// compaction may delete any of them at any time.
    public List<Path> tables() {
        return liveTables().stream()
                .map(table -> directory.resolve(Path.of(table.fileName()).getFileName()))
                .sorted()
                .toList();
    }

    List<LiveFileMetaData> liveTables() {
        lifecycle.readLock().lock();
        try {
            return closed ? List.of() : database.getLiveFilesMetaData();
        } finally {
            lifecycle.readLock().unlock();
        }
    }

    /// Verifies the checksums of the store's files, bypassing its caches. It blocks neither writes
    /// nor [#close()]. Failures are thrown, but not reported to the listener.
    ///
    /// @param verified receives the size of each verified file; it may block, or throw to stop
    /// @throws DamagedFileException if a file is damaged or missing
    /// @throws StorageException if a file cannot be read
    public void verify(LongConsumer verified) {
        verified.accept(ManifestFile.verify(directory));
        for (Path table : smallestFirst(tables())) {
            long bytes = table.toFile().length();
            try {
                TableFile.verify(table);
            } catch (StorageException e) {
                if (tables().contains(table)) {
                    throw e;
                }
            }
            verified.accept(bytes);
        }
    }

    /// A paced verification takes minutes for the history. The small tables, which have the leases
    /// and the metadata that every write needs, should not wait for it.
    private static List<Path> smallestFirst(List<Path> tables) {
        Map<Path, Long> sizes = Maps.toMap(tables, table -> table.toFile().length());
        return tables.stream().sorted(Comparator.comparing(sizes::get)).toList();
    }

    /// Returns the size of all table files and memtables, in bytes.
    public long sizeBytes() {
        return total("rocksdb.total-sst-files-size") + total("rocksdb.cur-size-all-mem-tables");
    }

    /// Returns RocksDB's estimate of the size of the live data, in bytes, without reading it.
    public long liveBytes() {
        return total("rocksdb.estimate-live-data-size") + total("rocksdb.cur-size-all-mem-tables");
    }

    /// Returns RocksDB's estimate of the number of keys in a family, without reading them.
    /// Overwritten keys count repeatedly until they are compacted.
    public long estimatedKeys(Family family) {
        return property(family, "rocksdb.estimate-num-keys");
    }

    private long property(Family family, String name) {
        lifecycle.readLock().lock();
        try {
            requireOpen();
            return database.getLongProperty(familyHandles[family.slot()], name);
        } catch (RocksDBException e) {
            throw failures.of("read the size of", e);
        } finally {
            lifecycle.readLock().unlock();
        }
    }

    UnflushedBytes unflushed() {
        return unflushed;
    }

    /// Returns the size of a family's keys in `[lower, upper)` in the table files, accurate to a block.
    long tableBytes(Family family, byte[] lower, byte[] upper) {
        lifecycle.readLock().lock();
        try (Slice from = new Slice(lower);
                Slice to = new Slice(upper)) {
            requireOpen();
            ColumnFamilyHandle handle = familyHandles[family.slot()];
            Range range = new Range(from, to);
            return database.getApproximateSizes(
                            handle, List.of(range), SizeApproximationFlag.INCLUDE_FILES)[0];
        } finally {
            lifecycle.readLock().unlock();
        }
    }

    /// Reserves the disk space for a flush and [#reclaim]. Work that fills the disk makes RocksDB
    /// fail all further writes. The caller must keep the store open.
    public DiskRoom reserveForReclaim(byte[] lower, byte[] upper) throws NoRoomException {
        // The memtables are flushed, and their tables are then rewritten too.
        long flushed = 2 * total("rocksdb.cur-size-all-mem-tables");
        long bytes =
                flushed
                        + ReclaimEstimate.bytes(
                                this, lower, upper, DiskRoom.available(directory) - flushed);
        return DiskRoom.reserve(directory, bytes, "the defragmentation");
    }

    /// Frees the disk space of deleted data between `lower` and `upper` by running a manual RocksDB
    /// compaction. May take a long time. Data that a snapshot still references stays until this
    /// method is called again. [#close()] cancels the compaction.
    public void reclaim(byte[] lower, byte[] upper) {
        lifecycle.readLock().lock();
        try (CompactRangeOptions options =
                new CompactRangeOptions()
                        .setExclusiveManualCompaction(false)
                        // Otherwise data that a snapshot has kept in the last level would stay
                        // there forever.
                        .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)) {
            try {
                for (ColumnFamilyHandle handle : familyHandles) {
                    synchronized (reclaiming) {
                        if (closing) {
                            return;
                        }
                        reclaiming.add(options);
                    }
                    database.compactRange(handle, lower, upper, options);
                }
            } finally {
                synchronized (reclaiming) {
                    reclaiming.remove(options);
                }
            }
        } catch (RocksDBException e) {
            synchronized (reclaiming) {
                if (!closing) {
                    throw failures.of("compact", e);
                }
            }
        } finally {
            lifecycle.readLock().unlock();
        }
    }

    private long total(String name) {
        return Stream.of(Family.values()).mapToLong(family -> property(family, name)).sum();
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the store in " + directory + " is closed");
        }
    }

    RocksFailures failures() {
        return failures;
    }

    /// Closes the database once all snapshots are released and running checkpoints have finished.
    /// RocksDB flushes the memtables.
    ///
    /// @throws StorageException if readers hold snapshots for longer than 30 s; freeing the
    ///     database while they read would crash the process
    @Override
    public void close() {
        synchronized (reclaiming) {
            closing = true;
            reclaiming.forEach(options -> options.setCanceled(true));
        }
        awaitSnapshots();
        lifecycle.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                closeNative();
            }
        } finally {
            lifecycle.writeLock().unlock();
        }
    }

    private void closeNative() {
        liveOptions.close();
        writeOptions.close();
        for (ColumnFamilyHandle handle : handles) {
            handle.close();
        }
        try {
            database.closeE();
        } catch (RocksDBException e) {
            throw failures.of("close", e);
        } finally {
            schema.close();
        }
    }

    private void awaitSnapshots() {
        long deadline = System.nanoTime() + CLOSE_WAIT_MS * 1_000_000;
        synchronized (snapshotLock) {
            while (openSnapshots > 0) {
                long leftMs = (deadline - System.nanoTime()) / 1_000_000;
                if (leftMs <= 0) {
                    throw new StorageException(
                            "cannot close the store in "
                                    + directory
                                    + ": "
                                    + openSnapshots
                                    + " snapshots are still read");
                }
                try {
                    snapshotLock.wait(leftMs);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new StorageException(
                            "interrupted while closing the store in " + directory, e);
                }
            }
        }
    }
}
