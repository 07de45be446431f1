package io.lattice.raft.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Reads text files in the encodings that editors and shells commonly use. In [#read], a byte-order
/// mark selects UTF-8 or UTF-16 and is not part of the text. Without a mark, the caller's encoding
/// applies.
public final class TextFiles {
    /// A byte-order mark and the encoding that it selects.
    ///
    /// @param bytes the encoded mark, with one character for each byte
    private record Mark(Charset charset, String bytes) {
        boolean begins(byte[] content) {
            byte[] mark = bytes.getBytes(StandardCharsets.ISO_8859_1);
            return content.length >= mark.length
                    && Arrays.equals(content, 0, mark.length, mark, 0, mark.length);
        }
    }

    private static final List<Mark> MARKS =
            List.of(
                    new Mark(StandardCharsets.UTF_8, "\u00ef\u00bb\u00bf"),
                    new Mark(StandardCharsets.UTF_16LE, "\u00ff\u00fe"),
                    new Mark(StandardCharsets.UTF_16BE, "\u00fe\u00ff"));

    private TextFiles() {}

    /// Reads a text file.
    ///
    /// @param unmarked the encoding to use if the file has no byte-order mark
    /// @throws CharacterCodingException if the file is not valid in the chosen encoding
    public static String read(Path file, Charset unmarked) throws IOException {
        return decode(Files.readAllBytes(file), unmarked);
    }

    /// Decodes the content of a text file as [#read] does.
    public static String decode(byte[] content, Charset unmarked) throws CharacterCodingException {
        for (Mark mark : MARKS) {
            if (mark.begins(content)) {
                return decode(content, mark.bytes.length(), mark.charset);
            }
        }
        return decode(content, 0, unmarked);
    }

    private static String decode(byte[] content, int from, Charset charset)
            throws CharacterCodingException {
        return charset.newDecoder()
                .decode(ByteBuffer.wrap(content, from, content.length - from))
                .toString();
    }
}
