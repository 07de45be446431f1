package io.lattice.raft;

import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.TableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Finds and damages the files of a test node's store.
final class StoreFiles {
    private StoreFiles() {}

    static Path database(TestNode.Plan node) {
        return node.store().resolve("db");
    }

    /// Flips a bit in the table that holds the current keys.
    static Path flipInKeys(TestNode.Plan node) throws IOException {
        return flip(tableOf(database(node), "current"));
    }

    /// Flips a bit in each file of a folder whose name begins with `kind`.
    static void flipIn(Path folder, String kind) throws IOException {
        for (Path file : FileTrees.list(folder)) {
            if (file.getFileName().toString().startsWith(kind)) {
                flip(file);
            }
        }
    }

    /// Returns the oldest table of a column family, which the table's properties name.
    static Path tableOf(Path database, String family) throws IOException {
        for (Path file : FileTrees.list(database).stream().sorted().toList()) {
            if (TableFile.isTable(file)
                    && Files.readString(file, StandardCharsets.ISO_8859_1)
                            .contains("name" + family)) {
                return file;
            }
        }
        throw new IOException(database + " has no table of the family " + family);
    }

    /// Flips a bit near the start of a file, in place, and returns the file.
    static Path flip(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[10] ^= 1;
        return Files.write(file, content, StandardOpenOption.WRITE);
    }

    /// Leaves the record of a repair that has just ended, which the node reads at its next start.
    static Path pretendRepaired(TestNode.Plan node) throws IOException {
        Path folder = Files.createDirectories(node.store().resolve("repaired"));
        return Files.writeString(folder.resolve("finding.txt"), "");
    }
}
