package io.lattice.statemachine.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/// Loads RocksDB's native library. A Lattice distribution ships it in `lib/native`, which is on
/// `java.library.path`, so a node needs no temporary directory.
///
/// Outside a distribution, the library is unpacked from its jar, loaded and deleted at once.
/// RocksDB's own loader would leave that 17 MB file behind whenever the process is killed.
final class NativeLibrary {
    private static boolean loaded;

    private NativeLibrary() {}

    /// Loads the library once per process, and leaves no temporary file.
    ///
    /// @throws StorageException if the system lacks a library that it needs, or if it has to be
    ///     unpacked and cannot be written to     `java.io.tmpdir`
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
        // RocksDB finds the library already loaded, and records that.
        RocksDB.loadLibrary();
        loaded = true;
    }

    private static void loadFromJar(UnsatisfiedLinkError notInstalled) {
        try {
            Path directory = Files.createTempDirectory("lattice-rocksdb-");
            try {
                NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
            } finally {
                // The library stays mapped after its file is deleted.
                FileTrees.delete(directory);
            }
        } catch (UnsatisfiedLinkError e) {
            throw new StorageException(
                    "RocksDB's library can't be loaded (%s), nor can a copy of it (%s). It needs glibc, libgcc_s and libstdc++ in the versions that docs/install.md names."
                            .formatted(notInstalled.getMessage(), e.getMessage()),
                    e);
        } catch (IOException e) {
            throw new StorageException(
                    "RocksDB's library can't be loaded (%s) or unpacked into %s: %s"
                                    .formatted(
                                            notInstalled.getMessage(),
                                            System.getProperty("java.io.tmpdir"),
                                            e.getMessage())
                            + ". Make that directory writable and free some space in it, or name"
                            + " another with LATTICE_JAVA_OPTS=-Djava.io.tmpdir=DIR.",
                    e);
        }
    }
}
