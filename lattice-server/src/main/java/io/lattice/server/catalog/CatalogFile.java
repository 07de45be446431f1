package io.lattice.server.catalog;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Keeps a node's copy of the catalog in the file `CATALOG` of its data directory, so that the node
/// can start while the first group is away. The file holds a [CatalogCopy] and then its SHA-256.
record CatalogFile(Path directory) {
    private static final String NAME = "CATALOG";
    private static final int HASH_BYTES = 32;

    /// Returns the copy, or null if there is none.
    ///
    /// @throws IOException if the file cannot be read or is damaged
    @Nullable CatalogCopy read() throws IOException {
        Path file = directory.resolve(NAME);
        if (!Files.exists(file)) {
            return null;
        }
        ByteString bytes = ByteString.copyFrom(Files.readAllBytes(file));
        ByteString content = bytes.substring(0, Math.max(0, bytes.size() - HASH_BYTES));
        if (!sealed(content).equals(bytes)) {
            throw new IOException(
                    file + " is damaged: delete it, and the node fetches it from group g1 again");
        }
        return CatalogCopy.parseFrom(content);
    }

    void write(CatalogCopy copy) throws IOException {
        FileTrees.replace(
                directory.resolve(NAME),
                sealed(copy.toByteString()).toByteArray(),
                directory.resolve(NAME + ".tmp"));
    }

    private static ByteString sealed(ByteString content) {
        return content.concat(
                ByteString.copyFrom(Hashing.sha256().hashBytes(content.toByteArray()).asBytes()));
    }
}
