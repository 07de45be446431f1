package io.lattice.statemachine.storage;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks, before a store is opened, that its directory holds either no database or a Lattice
/// database. A database that RocksDB was still creating when the process died is accepted. Another
/// application's database is refused, and so is one whose `CURRENT` or `MANIFEST` file is damaged.
final class StoreDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(StoreDirectory.class);

    private StoreDirectory() {}

    /// Throws if the directory of a database exists, but has lost its CURRENT file.
    static void requireUnemptied(Path directory) throws IOException {
        Path current = directory.resolve(ManifestFile.CURRENT);
        if (!FileTrees.exists(current) && FileTrees.isDirectory(directory)) {
            throw new DamagedFileException(current, "it is missing", null);
        }
    }

    /// Throws if a directory holds a database that is not Lattice's, or the remains of a database.
    /// An empty directory is accepted.
    static void requireOwn(Path directory) throws IOException, RocksDBException {
        if (!FileTrees.exists(directory.resolve(ManifestFile.CURRENT))) {
            requireNoTables(directory);
            return;
        }
        var _ = ManifestFile.verify(directory);
        Set<String> expected = new TreeSet<>();
        expected.add(new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8));
        for (Family family : Family.values()) {
            expected.add(family.familyName());
        }
        Set<String> found = new TreeSet<>();
        try (Options options = new Options()) {
            for (byte[] name : RocksDB.listColumnFamilies(options, directory.toString())) {
                found.add(new String(name, StandardCharsets.UTF_8));
            }
        }
        // RocksDB's Java API returns no names instead of an error.
        if (found.isEmpty()) {
            throw new IOException("RocksDB cannot read its CURRENT or MANIFEST file");
        }
        if (!found.equals(expected)
                && !(expected.containsAll(found) && isUntouched(directory, found))) {
            throw new StorageException(
                    "the database in "
                            + directory
                            + " is not a Lattice store: its column families are "
                            + found
                            + ", expected "
                            + expected
                            + ". Check that this is the right data directory.");
        }
    }

    /// Returns whether the database has never been written to. RocksDB creates column families one
    /// by one, and a process may die in between. RocksDB creates the missing ones when the store is
    /// opened.
    private static boolean isUntouched(Path directory, Set<String> families)
            throws RocksDBException {
        List<ColumnFamilyDescriptor> descriptors =
                families.stream()
                        .map(name ->
                                new ColumnFamilyDescriptor(name.getBytes(StandardCharsets.UTF_8)))
                        .toList();
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (DBOptions options = new DBOptions();
                RocksDB database =
                        RocksDB.openReadOnly(options, directory.toString(), descriptors, handles)) {
            handles.forEach(ColumnFamilyHandle::close);
            return database.getLatestSequenceNumber() == 0;
        } finally {
            descriptors.forEach(descriptor -> descriptor.getOptions().close());
        }
    }

    /// Throws if there are table files. RocksDB would silently create an empty database next to
    /// tables whose `CURRENT` file is missing.
    private static void requireNoTables(Path directory) throws IOException {
        if (!FileTrees.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            if (files.anyMatch(TableFile::isTable)) {
                throw new DamagedFileException(
                        directory.resolve(ManifestFile.CURRENT),
                        "the store has tables but no CURRENT file",
                        null);
            }
        }
    }

    /// Deletes RocksDB's IDENTITY file if it cannot be read. RocksDB refuses to open the database then,
    /// although no data depends on that file, and writes it again if it is missing.
    static void dropUnreadableIdentity(Path directory) {
        Path identity = directory.resolve("IDENTITY");
        try {
            var _ = FileTrees.read(identity);
        } catch (IOException e) {
            if (identity.toFile().delete()) {
                LOG.warn(
                        "{} cannot be read, so it is recreated: {} (no data depends on this file, but check this node's disk)",
                        identity,
                        e.getMessage());
            }
        }
    }

    /// Returns the size of the tables in a directory, or 0 if it cannot be listed.
    static long tableBytes(Path directory) {
        File[] tables = directory.toFile().listFiles((_, name) -> name.endsWith(".sst"));
        return tables == null ? 0 : Stream.of(tables).mapToLong(File::length).sum();
    }
}
