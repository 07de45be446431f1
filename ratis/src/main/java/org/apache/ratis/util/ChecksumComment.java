package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/// Protects a properties file by a first line with the checksum of the rest. To a version that does
/// not know it, the line is a comment:
///
///     #checksum: 0a1b2c3d (CRC-32C)
///
/// Either of the line's two markers shows that it is present, so one flipped bit cannot hide it.
@NullMarked
public final class ChecksumComment {
    private static final String BEFORE = "#checksum: ";
    private static final String AFTER = " (CRC-32C)\n";
    private static final int LINE_BYTES = BEFORE.length() + 8 + AFTER.length();

    private ChecksumComment() {}

    /// Returns the content behind its checksum.
    public static byte[] add(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        String line = BEFORE + "%08x".formatted(crc.getValue()) + AFTER;
        return ByteBuffer.allocate(LINE_BYTES + content.length)
                .put(line.getBytes(StandardCharsets.US_ASCII))
                .put(content)
                .array();
    }

    /// Returns whether a file was written with a checksum, whether or not that still matches.
    public static boolean isPresent(byte[] file) {
        String line =
                new String(file, 0, Math.min(file.length, LINE_BYTES), StandardCharsets.ISO_8859_1);
        return line.startsWith(BEFORE) || line.endsWith(AFTER);
    }

    /// Returns whether a file has a checksum, and that checksum matches.
    public static boolean matches(byte[] file) {
        return file.length >= LINE_BYTES
                && Arrays.equals(file, add(Arrays.copyOfRange(file, LINE_BYTES, file.length)));
    }
}
