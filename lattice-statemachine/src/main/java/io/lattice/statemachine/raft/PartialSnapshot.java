package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import io.lattice.statemachine.storage.FileTrees;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/// The files of a Raft snapshot that a follower has partly received. They survive a restart, so
/// that the transfer can resume. Their content is not trusted: the transfer that completes the
/// snapshot verifies each file against the leader's digest.
///
/// Used under the lock of [SnapshotReceiver].
///
/// @param folder `tmp/snapshot-from-<leader>`, which Ratis renames to `snapshots` at the end
/// @param checkpoint the term and index of the snapshot's last entry, which name the only subfolder
record PartialSnapshot(Path folder, TermIndex checkpoint) {
    /// Ratis' name for the folder of a transfer is this prefix and the transfer's id.
    private static final String RATIS_PREFIX = "snapshot-";

    private static final String SOURCE_PREFIX = "from-";
    private static final Pattern FILE_NAME = Pattern.compile("\\w[\\w.-]*");

    /// Returns the transfer id that is passed to Ratis for all transfers from a leader.
    static String sourceOf(ByteString leader) {
        return SOURCE_PREFIX + UUID.nameUUIDFromBytes(leader.toByteArray());
    }

    static PartialSnapshot create(Path tmp, String source, TermIndex checkpoint)
            throws IOException {
        PartialSnapshot created =
                new PartialSnapshot(tmp.resolve(RATIS_PREFIX + source), checkpoint);
        created.delete();
        FileTrees.createDirectories(created.files());
        return created;
    }

    /// Returns the partial snapshot in a folder, or null, and deletes everything else there.
    static @Nullable PartialSnapshot recover(Path tmp) throws IOException {
        PartialSnapshot found = null;
        for (Path entry : FileTrees.list(tmp)) {
            List<Checkpoint> inside =
                    entry.getFileName().toString().startsWith(RATIS_PREFIX + SOURCE_PREFIX)
                            ? Checkpoint.allIn(entry)
                            : List.of();
            if (found == null && inside.size() == 1) {
                LogPosition last = inside.getFirst().position();
                found = new PartialSnapshot(entry, TermIndex.valueOf(last.term(), last.index()));
            } else {
                FileTrees.delete(entry);
            }
        }
        return found;
    }

    boolean isFrom(String source) {
        return folder.endsWith(RATIS_PREFIX + source);
    }

    private Path files() {
        return content().path();
    }

    /// Returns the checkpoint that the files make up once all have arrived.
    Checkpoint content() {
        return Checkpoint.in(folder, checkpoint);
    }

    /// Lists the files whose transfer can resume: those that RocksDB never changes.
    Listing listing() throws IOException {
        Map<String, Long> lengths = new HashMap<>();
        for (Path file : FileTrees.list(files())) {
            if (Checkpoint.isImmutable(file)) {
                lengths.put(file.getFileName().toString(), Files.size(file));
            }
        }
        return new Listing(checkpoint, lengths);
    }

    /// Keeps the files that also belong to the checkpoint that the leader has chosen.
    PartialSnapshot continueAs(Listing chosen) throws IOException {
        for (Path file : FileTrees.list(files())) {
            if (!chosen.lengths().containsKey(file.getFileName().toString())) {
                Files.delete(file);
            }
        }
        PartialSnapshot continued = new PartialSnapshot(folder, chosen.checkpoint());
        Files.move(files(), continued.files());
        return continued;
    }

    /// Stores a chunk as the end of its file. The last chunk verifies and syncs the file.
    ///
    /// @throws IOException also if the file differs from the leader's or cannot be read; it is deleted then
    void write(FileChunkProto chunk) throws IOException {
        String name = chunk.getFilename().substring(chunk.getFilename().lastIndexOf('/') + 1);
        if (!FILE_NAME.matcher(name).matches()) {
            throw new IOException("a checkpoint has no file named " + chunk.getFilename());
        }
        Path path = files().resolve(name);
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            if (chunk.getOffset() < 0 || chunk.getOffset() > file.length()) {
                throw new IOException(
                        "a chunk begins at byte %d, but %s has %d bytes"
                                .formatted(chunk.getOffset(), path, file.length()));
            }
            file.setLength(chunk.getOffset());
            file.seek(chunk.getOffset());
            chunk.getData().writeTo(new FileOutputStream(file.getFD()));
            if (!chunk.getDone()) {
                return;
            }
            try {
                byte[] digest = SnapshotWire.digest(file, file.length()).digest();
                if (!chunk.getFileDigest().equals(ByteString.copyFrom(digest))) {
                    throw new IOException(path + " differs from the leader's file and was deleted");
                }
                file.getFD().sync();
            } catch (IOException e) {
                // The next attempt would meet the same bad sector. After a failed fsync, it would
                // verify the cached data, and its own fsync would not write them.
                Files.delete(path);
                throw e;
            }
        }
    }

    /// Adds the snapshot's configuration, and fsyncs the folders. The other files are already durable.
    void complete(LogEntryProto configuration) throws IOException {
        FileTrees.sync(
                Files.write(
                        folder.resolve(CommittedConfiguration.RECEIVED),
                        ConfigurationCodec.encode(configuration)));
        FileTrees.sync(files());
        FileTrees.sync(folder);
    }

    void delete() throws IOException {
        FileTrees.delete(folder);
    }
}
