package io.lattice.statemachine.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Protects a file with a single value by blank lines behind it. Versions up to 0.4.0 would take
/// anything else for a part of the value.
///
/// The 32 bits of the value's CRC-32C follow it, the lowest first, as a line feed for 0 and a
/// carriage return for 1. Half of them show that they are present, so a flipped bit cannot hide
/// them.
public final class BlankChecksum {
    private BlankChecksum() {}

    /// Returns the content of a file with this value.
    public static byte[] encode(String value) {
        return add(value.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] add(byte[] value) {
        CRC32C crc = new CRC32C();
        crc.update(value);
        byte[] content = Arrays.copyOf(value, value.length + Integer.SIZE);
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            content[value.length + bit] = (byte) ((crc.getValue() >>> bit & 1) == 0 ? '\n' : '\r');
        }
        return content;
    }

    /// Returns whether a file was written with a checksum, whether or not that still matches.
    public static boolean isPresent(byte[] content) {
        int blanks = 0;
        for (int i = Math.max(0, content.length - Integer.SIZE); i < content.length; i++) {
            blanks += content[i] == '\n' || content[i] == '\r' ? 1 : 0;
        }
        return blanks >= Integer.SIZE / 2;
    }

    /// Returns the bytes of a file's value, which is all of a file without a checksum.
    ///
    /// @throws IOException if the file is damaged
    public static byte[] decode(Path file, byte[] content) throws IOException {
        if (!isPresent(content)) {
            return content;
        }
        byte[] value = Arrays.copyOf(content, Math.max(0, content.length - Integer.SIZE));
        if (!Arrays.equals(content, add(value))) {
            throw DamagedFile.mismatch(file);
        }
        return value;
    }
}
