package io.lattice.raft.files;

import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.ratis.util.ChecksumComment;
import org.jspecify.annotations.Nullable;

/// Reads and writes a node's own properties files, which are in UTF-8 and begin with a
/// [ChecksumComment]. The files of versions up to 0.4.0 have none, and are read unchecked.
public final class PropertiesFiles {
    private PropertiesFiles() {}

    /// Reads a file, or returns null if it does not exist.
    ///
    /// @throws IOException if the file is damaged or unreadable; the message names the file
    public static @Nullable Properties read(Path file) throws IOException {
        byte[] content = FileTrees.read(file);
        if (content == null) {
            return null;
        }
        if (ChecksumComment.isPresent(content) && !ChecksumComment.matches(content)) {
            throw DamagedFile.mismatch(file);
        }
        Properties properties = new Properties();
        try {
            CharSequence text =
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(content));
            properties.load(new StringReader(text.toString()));
        } catch (IllegalArgumentException | CharacterCodingException e) {
            throw DamagedFile.refusal(
                    file, "it cannot be parsed as lines of NAME=VALUE (%s)".formatted(e));
        }
        return properties;
    }

    /// Returns the content of a file with these properties.
    public static byte[] encode(Properties properties, @Nullable String comment)
            throws IOException {
        StringWriter text = new StringWriter();
        properties.store(text, comment);
        return ChecksumComment.add(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /// Replaces a file atomically and durably.
    public static void write(Path file, Properties properties, @Nullable String comment)
            throws IOException {
        FileTrees.replace(file, encode(properties, comment));
    }

    /// Adds the checksum to a file that exists and has none. Call this once its content is accepted.
    public static void addChecksum(Path file) throws IOException {
        byte[] content = FileTrees.read(file);
        if (content != null && !ChecksumComment.isPresent(content)) {
            FileTrees.replace(file, ChecksumComment.add(content));
        }
    }
}
