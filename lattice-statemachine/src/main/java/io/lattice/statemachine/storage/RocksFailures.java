package io.lattice.statemachine.storage;

import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Translates the failures of one RocksDB database, and reports those that concern the whole store.
/// The store's owner thus learns of them whichever thread meets them, and whatever that thread
/// does with the exception. Thread-safe.
final class RocksFailures {
    private static final Pattern FILE = Pattern.compile("\\d+\\.sst|MANIFEST-\\d+");

    private final Path directory;
    private volatile Consumer<StorageException> owner = _ -> {};

    RocksFailures(Path directory) {
        this.directory = directory;
    }

    void reportTo(Consumer<StorageException> listener) {
        owner = listener;
    }

    /// Returns the exception for a failed read, after reporting it.
    StorageException ofRead(RocksDBException cause) {
        StorageException failure = translateRead(directory, cause);
        owner.accept(failure);
        return failure;
    }

    /// Returns the exception for another operation, and reports it if it shows damage. After a
    /// background compaction has met damage, RocksDB fails each write with that error.
    StorageException of(String action, RocksDBException cause) {
        if (isCorruption(cause)) {
            return ofRead(cause);
        }
        return new StorageException(
                "cannot " + action + " the store in " + directory + ": " + cause.getMessage(),
                cause);
    }

    /// Returns the exception for a failed read in a directory, without reporting it.
    static StorageException translateRead(Path directory, RocksDBException cause) {
        String message = String.valueOf(cause.getMessage());
        Matcher name = FILE.matcher(message.replace(directory.toString(), ""));
        boolean named = name.find();
        if (isCorruption(cause) || (named && message.contains("No such file"))) {
            return new DamagedFileException(
                    named ? directory.resolve(name.group()) : directory, message, cause);
        }
        return new StorageException(
                "cannot read the store in " + directory + ": " + message, cause);
    }

    static boolean isCorruption(RocksDBException failure) {
        return hasCode(failure, Status.Code.Corruption);
    }

    static boolean hasCode(RocksDBException failure, Status.Code code) {
        return failure.getStatus() != null && failure.getStatus().getCode() == code;
    }
}
