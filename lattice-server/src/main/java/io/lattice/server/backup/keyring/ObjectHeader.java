package io.lattice.server.backup.keyring;

import com.google.common.primitives.Bytes;
import io.lattice.server.backup.objects.BadObjectException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The plain beginning of an encrypted object: a magic text, the format and the id of the key.
record ObjectHeader(String keyId) {

    private static final byte[] MAGIC = "LATTENC".getBytes(StandardCharsets.US_ASCII);
    private static final byte FORMAT = 1;

    static final int BYTES = MAGIC.length + 1 + Key.ID_BYTES;

    /// Returns the header of an object, or null if the object is not encrypted.
    ///
    /// @param head the first [#BYTES] bytes of the object, or all of a shorter one
    /// @throws BadObjectException if the header is incomplete or has an unknown format
    static @Nullable ObjectHeader parse(String path, byte[] head) throws BadObjectException {
        int compared = Math.min(head.length, MAGIC.length);
        if (!Arrays.equals(head, 0, compared, MAGIC, 0, compared)) {
            return null;
        }
        if (head.length < BYTES) {
            throw new BadObjectException(path, "is cut short");
        }
        if (head[MAGIC.length] != FORMAT) {
            throw new BadObjectException(
                    path,
                    "is encrypted in format %d; this version of Lattice reads format %d"
                            .formatted(Byte.toUnsignedInt(head[MAGIC.length]), FORMAT));
        }
        return new ObjectHeader(HexFormat.of().formatHex(head, MAGIC.length + 1, BYTES));
    }

    byte[] encode() {
        return Bytes.concat(MAGIC, new byte[] {FORMAT}, HexFormat.of().parseHex(keyId));
    }
}
