package io.lattice.statemachine.raft;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.jspecify.annotations.Nullable;

/// The newest Raft configuration that a member has applied or has received with a snapshot. It counts once the log's
/// configuration entries are purged. Ratis reads it from the file `raft-meta.conf` when it opens the group.
///
/// A received snapshot has its configuration in its folder, so that one rename publishes both. The configuration
/// then moves to Ratis' file, which may be on another disk.
///
/// Any thread may read. Only the apply thread writes while the group is open.
///
/// @param logFolder the folder of the log's segments
public record CommittedConfiguration(Path logFolder) {
    /// The name of the file in the folder of a received snapshot.
    static final String RECEIVED = "configuration";

    /// Returns the file, which may not exist.
    public Path file() {
        return logFolder.resolve("raft-meta.conf");
    }

    /// Returns the configuration, or null if none is stored.
    public @Nullable LogEntryProto read() throws IOException {
        return read(file());
    }

    /// Returns the configuration in a file, or null if none is stored.
    ///
    /// Versions up to 0.4.0 emptied the file if the disk was full, and ended before they had applied the entry. The log
    /// still has that entry.
    private static @Nullable LogEntryProto read(Path file) throws IOException {
        byte[] content = FileTrees.read(file);
        return content == null || content.length == 0
                ? null
                : ConfigurationCodec.decode(file, content);
    }

    /// Checks the file, and adds its checksum if it has none. Call this before Ratis opens the group.
    ///
    /// @throws IOException if the file is damaged
    public void verify() throws IOException {
        LogEntryProto entry = read(file());
        if (entry != null && Files.size(file()) == entry.getSerializedSize()) {
            store(entry);
        }
    }

    /// Returns the configuration to send with a snapshot. It is committed, but may be later than the snapshot. The follower
    /// cannot be elected under it before it has its entry, because a majority of those voters has a longer log.
    ///
    /// The index is never beyond the snapshot's, because a follower of an earlier version would drop the configuration
    /// at the next append.
    public LogEntryProto forSnapshot(RaftLog log, long index) throws IOException {
        // Ratis refuses two different configurations with one index.
        LogEntryProto chosen = configurationAt(log, index);
        if (chosen == null) {
            chosen = read(file());
        }
        if (chosen == null && log.getStartIndex() == index + 1) {
            // A restored group has a checkpoint before it has committed the entry that names its
            // founders.
            chosen = configurationAt(log, index + 1);
        }
        if (chosen == null) {
            throw new IOException("no configuration is known to be committed yet");
        }
        return chosen.toBuilder().setIndex(Math.min(chosen.getIndex(), index)).build();
    }

    private static @Nullable LogEntryProto configurationAt(RaftLog log, long index)
            throws IOException {
        return log.getTermIndex(index) == null
                ? null
                : LogReader.read(log, index, 1, 1).stream()
                        .filter(LogEntryProto::hasConfigurationEntry)
                        .findAny()
                        .orElse(null);
    }

    /// Makes a configuration durable. A failure leaves the former one.
    void store(LogEntryProto entry) throws IOException {
        FileTrees.replace(file(), ConfigurationCodec.encode(entry));
    }

    /// Takes the configuration out of a received snapshot, if there is one. After a crash, call this before Ratis opens
    /// the group.
    ///
    /// @param dataDirectory the directory of the group's store
    public void takeReceived(Path dataDirectory) throws IOException {
        Path received =
                new CheckpointStorage(dataDirectory).getSnapshotDir().toPath().resolve(RECEIVED);
        LogEntryProto entry = read(received);
        if (entry == null) {
            return;
        }
        LogEntryProto stored = read(file());
        if (FileTrees.exists(logFolder)
                && (stored == null || stored.getIndex() <= entry.getIndex())) {
            // The snapshot must not disappear in a power failure that its configuration survives.
            FileTrees.sync(dataDirectory);
            store(entry);
        }
        Files.delete(received);
    }
}
