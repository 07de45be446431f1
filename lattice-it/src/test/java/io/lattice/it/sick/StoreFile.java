package io.lattice.it.sick;

import io.lattice.it.cluster.NodeSpec;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.TableFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// The kinds of files in a store that have checksums: the tables of each column family, and the two
/// files that list them.
public enum StoreFile {
    KEYS("current"),
    EVENTS("events"),
    VERSIONS("versions"),
    LEASES("leases"),
    LEASE_KEYS("lease_keys"),
    META("meta"),
    MANIFEST(null),
    CURRENT(null);

    /// A table's properties, which name its family, are within this distance of its end.
    private static final int TAIL_BYTES = 8 << 10;

    private static final int FLIPPED_BYTE = 10;

    private final String family;

    StoreFile(String family) {
        this.family = family;
    }

    /// Returns the folder of a node's first group.
    public static Path groupOf(NodeSpec node) throws IOException {
        return FileTrees.list(node.directory().resolve("data/groups")).getFirst();
    }

    /// Flips a bit in the oldest such file of a database, in place, and returns the file.
    public Path flipIn(Path database) throws IOException {
        for (Path file : FileTrees.list(database).stream().sorted().toList()) {
            if (matches(file)) {
                try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                    bytes.seek(FLIPPED_BYTE);
                    int intact = bytes.read();
                    bytes.seek(FLIPPED_BYTE);
                    bytes.write(intact ^ 1);
                }
                return file;
            }
        }
        throw new IOException(database + " has no file of the kind " + this);
    }

    private boolean matches(Path file) throws IOException {
        if (family == null || !TableFile.isTable(file)) {
            return family == null && file.getFileName().toString().startsWith(name());
        }
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "r")) {
            byte[] tail = new byte[(int) Math.min(TAIL_BYTES, bytes.length())];
            bytes.seek(bytes.length() - tail.length);
            bytes.readFully(tail);
            return new String(tail, StandardCharsets.ISO_8859_1).contains("name" + family);
        }
    }
}
