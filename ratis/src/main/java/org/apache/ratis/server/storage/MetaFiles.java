package org.apache.ratis.server.storage;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.ChecksumComment;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// The hooks (`patches.txt`) through which Ratis uses the term file `raft-meta` and the
/// configuration file `raft-meta.conf`.
///
/// After a failed write, Ratis 3.3.0 renames the incomplete temporary file over the good one. It
/// also treats a configuration file that it cannot read as absent. Lattice verifies the checksums of
/// both files before Ratis opens the group.
@NullMarked
final class MetaFiles {
    private MetaFiles() {}

    /// Replaces the term file. A failure leaves the former file.
    static RaftStorageMetadata writeTerm(RaftStorageMetadata metadata, File file)
            throws IOException {
        Properties content = new Properties();
        content.setProperty("term", Long.toString(metadata.getTerm()));
        content.setProperty("votedFor", metadata.getVotedFor().toString());
        StringWriter text = new StringWriter();
        content.store(text, null);
        try {
            replace(file, ChecksumComment.add(text.toString().getBytes(StandardCharsets.UTF_8)));
        } catch (IOException e) {
            throw new IOException(file + " can't be written: " + e, e);
        }
        return metadata;
    }

    private static void replace(File file, byte[] content) throws IOException {
        AtomicFileOutputStream out = new AtomicFileOutputStream(file);
        try {
            out.write(content);
        } catch (IOException | RuntimeException e) {
            out.abort();
            throw e;
        }
        out.close();
    }

    /// Writes nothing. Ratis notifies the state machine next, which stores the configuration.
    static void skipConfiguration(RaftStorageImpl storage, LogEntryProto configuration) {}

    /// Returns the stored configuration, or null if the file is absent or empty.
    static @Nullable RaftConfiguration readConfiguration(RaftStorageImpl storage)
            throws IOException {
        Path file = storage.getStorageDir().getMetaConfFile().toPath();
        try {
            byte[] content = Files.readAllBytes(file);
            return content.length == 0
                    ? null
                    : LogProtoUtils.toRaftConfiguration(LogEntryProto.parseFrom(content));
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw new IOException(file + " can't be read: " + e, e);
        }
    }
}
