package io.lattice.raft.files;

import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;

/// Text files as any editor or shell saves them: a byte-order mark says what the file is encoded in, and is no part of the
/// text.
public final class TextFiles {
    /// @param bytes the encoded mark, a character for each byte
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

    /// Reads a file.
    ///
    /// @param unmarked what it is encoded in if no mark says so
    /// @throws CharacterCodingException if it isn't encoded in that
    public static String read(Path file, Charset unmarked) throws IOException {
        byte[] content = Files.readAllBytes(file);
        for (Mark mark : MARKS) {
            if (mark.begins(content)) {
                return decode(content, mark.bytes.length(), mark.charset);
            }
        }
        return decode(content, 0, unmarked);
    }

    /// Reads a file of properties, as nodes keep them.
    ///
    /// @throws IOException that names the file if it is damaged
    public static Properties properties(Path file) throws IOException {
        Properties properties = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            properties.load(in);
        } catch (IllegalArgumentException | CharacterCodingException e) {
            throw new IOException(
                    "%s is damaged: found %s; allowed NAME=VALUE in lines".formatted(file, e), e);
        }
        return properties;
    }

    private static String decode(byte[] content, int from, Charset charset) throws IOException {
        return charset.newDecoder()
                .decode(ByteBuffer.wrap(content, from, content.length - from))
                .toString();
    }
}
