package io.lattice.statemachine.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/// Loads RocksDB's native library. A distribution has it in `lib/native`, which is on
/// `java.library.path`, so a node needs no temporary directory.
///
/// Without a distribution the library is unpacked from its jar. RocksDB by itself would leave that
/// file of 17 MB behind whenever the process is killed.
final class NativeLibrary {
    private static boolean loaded;

    private NativeLibrary() {}

    /// Loads the library, once in a process, and leaves no file.
    ///
    /// @throws StorageException if it has to be unpacked and `java.io.tmpdir` can't take it
    @SuppressWarnings("restricted") // The launcher enables native access.
    static synchronized void load() {
        if (loaded) {
            return;
        }
        try {
            System.loadLibrary(Environment.getJniLibraryName("rocksdb"));
        } catch (UnsatisfiedLinkError notInstalled) {
            loadFromJar(notInstalled);
        }
        // Finds it loaded, and takes note.
        RocksDB.loadLibrary();
        loaded = true;
    }

    private static void loadFromJar(UnsatisfiedLinkError notInstalled) {
        try {
            Path directory = Files.createTempDirectory("lattice-rocksdb-");
            try {
                NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
            } finally {
                // The process goes on with what it has mapped.
                FileTrees.delete(directory);
            }
        } catch (IOException e) {
            throw new StorageException(
                    "RocksDB's library can't be loaded (%s) or unpacked into %s: %s"
                            .formatted(
                                    notInstalled.getMessage(),
                                    System.getProperty("java.io.tmpdir"),
                                    e.getMessage()),
                    e);
        }
    }
}
