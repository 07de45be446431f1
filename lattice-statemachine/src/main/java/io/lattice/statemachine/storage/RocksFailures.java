package io.lattice.statemachine.storage;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Translates the failures of one RocksDB database, and reports those that concern the whole store.
/// The store's owner thus learns of them whichever thread meets them, and whatever that thread
/// does with the exception. Thread-safe.
final class RocksFailures {
    private static final Pattern FILE = Pattern.compile("\\d+\\.sst|MANIFEST-\\d+");

    private static final Pattern FAILED_READ = Pattern.compile("While (pread|read)");

    /// The system's texts for EIO, and for the EBADMSG, EUCLEAN and ENODATA of file systems and drivers.
    private static final List<String> MEDIUM_ERRORS =
            List.of(
                    "Input/output error",
                    "Bad message",
                    "Structure needs cleaning",
                    "No data available");

    private static final Logger LOG = LoggerFactory.getLogger(RocksFailures.class);

    private final Path directory;
    private final Set<Path> damagedFiles = ConcurrentHashMap.newKeySet();
    private volatile Consumer<StorageException> owner = _ -> {};

    RocksFailures(Path directory) {
        this.directory = directory;
    }

    void reportTo(Consumer<StorageException> listener) {
        owner = listener;
    }

    /// Returns the exception for a failed read, after reporting it.
    StorageException ofRead(RocksDBException cause) {
        StorageException failure = translateRead(cause);
        owner.accept(failure);
        return failure;
    }

    /// Returns the exception for another operation, and reports it if a read has caused it. After a
    /// background compaction has met damage, RocksDB fails each write with that error.
    StorageException of(String action, RocksDBException cause) {
        if (isCorruption(cause) || isFailedRead(cause)) {
            return ofRead(cause);
        }
        return new StorageException(
                "cannot " + action + " the store in " + directory + ": " + describe(cause), cause);
    }

    /// Returns the exception for a failed read, without reporting it.
    StorageException translateRead(RocksDBException cause) {
        String message = describe(cause);
        Matcher name = FILE.matcher(message.replace(directory.toString(), ""));
        Path file = name.find() ? directory.resolve(name.group()) : directory;
        if (isCorruption(cause) || (!file.equals(directory) && message.contains("No such file"))) {
            return new DamagedFileException(file, message, cause);
        }
        Path damaged = TableFile.isTable(file) || isFailedRead(cause) ? readAgain(file) : null;
        return damaged == null
                ? new StorageException(
                        "cannot read the store in " + directory + ": " + message, cause)
                : new DamagedFileException(damaged, message, cause);
    }

    /// Reads a whole table, or else CURRENT and the MANIFEST, to learn whether an error lasts. Disks
    /// mostly report their damage as an I/O error, and so do file systems that have checksums.
    ///
    /// @return the damaged file, or null
    private @Nullable Path readAgain(Path file) {
        if (damagedFiles.contains(file)) {
            return file;
        }
        try {
            if (TableFile.isTable(file)) {
                TableFile.verify(file);
            } else {
                var _ = ManifestFile.verify(directory);
            }
        } catch (DamagedFileException e) {
            // A compaction may have replaced a table since the read.
            if (!Files.notExists(e.file())) {
                damagedFiles.add(e.file());
                return e.file();
            }
        } catch (StorageException e) {
            LOG.debug("{} fails in a way that proves no damage", file, e);
        }
        return null;
    }

    /// Returns a failure's message. After a failed check for a file, RocksDB gives only the error's number.
    static String describe(Exception failure) {
        return String.valueOf(failure.getMessage())
                .replace("Unexpected error(5)", "Input/output error");
    }

    /// Returns whether the medium has failed a read of an open file. RocksDB says so only in its message.
    static boolean isFailedRead(RocksDBException failure) {
        return hasCode(failure, Status.Code.IOError)
                && FAILED_READ.matcher(String.valueOf(failure.getMessage())).find()
                && blamesMedium(failure);
    }

    /// Returns whether a failure concerns a file's content. Others, such as a timeout of network storage,
    /// say nothing about the file.
    static boolean blamesMedium(Exception failure) {
        return MEDIUM_ERRORS.stream().anyMatch(String.valueOf(failure.getMessage())::contains);
    }

    static boolean isCorruption(RocksDBException failure) {
        return hasCode(failure, Status.Code.Corruption);
    }

    static boolean hasCode(RocksDBException failure, Status.Code code) {
        return failure.getStatus() != null && failure.getStatus().getCode() == code;
    }
}
