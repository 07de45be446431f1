package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Provides the directory for test servers' data and logs: `lattice-it/target/it`, linked to a RAM
/// disk if there is enough space. A busy shared disk can delay quorum writes beyond the clients'
/// timeouts.
public final class ServerFolder {
    private static final Path MEMORY = Path.of("/dev/shm");
    private static final long ROOM = 6L << 30;

    private ServerFolder() {}

    /// Returns the directory for one test class. It may not exist yet.
    public static Path of(String testClass) {
        Path folder = Tools.root().resolve("lattice-it/target/it");
        try {
            if (Files.isWritable(MEMORY)
                    && Files.getFileStore(MEMORY).getUsableSpace() >= ROOM
                    && !Files.isDirectory(folder)) {
                linkToMemory(folder);
            }
            return Files.createDirectories(folder).toRealPath().resolve(testClass);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot make " + folder, e);
        }
    }

    /// Links the directory to the RAM disk. The target's name is fixed, so only the last run's logs
    /// remain.
    private static void linkToMemory(Path folder) throws IOException {
        // A folder that root has created would not be writable for another user.
        Path ofUser = MEMORY.resolve("lattice-it-" + System.getProperty("user.name"));
        Path memory =
                Files.isSymbolicLink(folder)
                        ? Files.readSymbolicLink(folder)
                        : ofUser.resolve(Path.of("/").relativize(folder));
        Files.createDirectories(memory);
        Files.createDirectories(folder.getParent());
        try {
            Files.createSymbolicLink(folder, memory);
        } catch (FileAlreadyExistsException madeByAnotherProcess) {
            // The link may also have existed without its target, which a reboot removes.
        }
    }
}
