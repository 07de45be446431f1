package io.lattice.server.catalog;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Keeps what a node has learned from the first group in its data directory, so that the node can
/// start while that group is away. The file holds one message and then its SHA-256.
record CheckedFile<M extends Message>(Path file, Parser<M> parser) {
    private static final int HASH_BYTES = 32;

    /// Returns the message, or null if there is none.
    ///
    /// @throws IOException if the file cannot be read or is damaged
    @Nullable M read() throws IOException {
        byte[] stored = FileTrees.read(file);
        if (stored == null) {
            return null;
        }
        ByteString bytes = ByteString.copyFrom(stored);
        ByteString content = bytes.substring(0, Math.max(0, bytes.size() - HASH_BYTES));
        if (!withHash(content).equals(bytes)) {
            throw DamagedFile.mismatch(file);
        }
        return parser.parseFrom(content);
    }

    void write(M message) throws IOException {
        FileTrees.replace(file, withHash(message.toByteString()).toByteArray());
    }

    private static ByteString withHash(ByteString content) {
        return content.concat(
                ByteString.copyFrom(Hashing.sha256().hashBytes(content.toByteArray()).asBytes()));
    }
}
