package io.lattice.statemachine.storage;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;

/// Damages the files of a database in place, so that all hard links to them have the damage.
public final class BitFlips {
    private BitFlips() {}

    /// Flips one bit. A second call repairs the file.
    public static void flip(Path file, long offset, int bit) throws IOException {
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "rw")) {
            content.seek(offset);
            int former = content.read();
            content.seek(offset);
            content.write(former ^ (1 << bit));
        }
    }

    /// Flips a bit near the start of the largest file whose name contains a text, and returns that
    /// file. In a table, the bit is in the first block of data.
    public static Path flipIn(Path folder, String kind) throws IOException {
        Path file = largest(folder, kind);
        flip(file, 10, 0);
        return file;
    }

    /// Returns the oldest table of a column family.
    public static Path tableOf(Path database, String family) throws IOException {
        for (Path file : FileTrees.list(database).stream().sorted().toList()) {
            // A table's properties name its family.
            if (TableFile.isTable(file)
                    && Files.readString(file, StandardCharsets.ISO_8859_1)
                            .contains("name" + family)) {
                return file;
            }
        }
        throw new IOException(database + " has no table of the family " + family);
    }

    /// Returns the largest file of a folder whose name contains a text.
    public static Path largest(Path folder, String kind) throws IOException {
        return FileTrees.list(folder).stream()
                .filter(file -> file.getFileName().toString().contains(kind))
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
    }
}
