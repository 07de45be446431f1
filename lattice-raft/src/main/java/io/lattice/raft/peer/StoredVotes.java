package io.lattice.raft.peer;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes this node's term and vote in each Raft group durable before another node learns of them.
///
/// Ratis fsyncs the file that holds them and renames it into place. A power loss could undo the
/// rename, and the node could then vote twice in one term. This class therefore fsyncs the file's
/// directory. Thread-safe.
public final class StoredVotes {
    private static final Logger LOG = LoggerFactory.getLogger(StoredVotes.class);
    private static final String NAME = "raft-meta";

    private final Function<UUID, Path> logFolders;
    private final BiConsumer<String, Throwable> fatal;
    private final Map<UUID, Vote> groups = new ConcurrentHashMap<>();

    /// Creates the instance for all groups of a node.
    ///
    /// @param logFolders maps a group to the directory in which Ratis stores its term and vote
    /// @param fatal terminates the process after a disk error
    public StoredVotes(Function<UUID, Path> logFolders, BiConsumer<String, Throwable> fatal) {
        this.logFolders = logFolders;
        this.fatal = fatal;
    }

    /// Fsyncs the group's directory if the term or vote has changed since the last call.
    public void sync(UUID group) {
        groups.computeIfAbsent(group, id -> new Vote(logFolders.apply(id))).sync();
    }

    /// Identifies one version of the file that holds the term and vote. Each change creates a new
    /// file.
    private record Version(@Nullable Object fileKey, FileTime modified) {}

    private final class Vote {
        private final Path folder;
        private final Path file;
        private volatile @Nullable Version synced;

        Vote(Path folder) {
            this.folder = folder;
            this.file = folder.resolve(NAME);
        }

        void sync() {
            try {
                BasicFileAttributes attributes =
                        Files.readAttributes(file, BasicFileAttributes.class);
                Version now = new Version(attributes.fileKey(), attributes.lastModifiedTime());
                if (!now.equals(synced)) {
                    FileTrees.sync(folder);
                    synced = now;
                }
            } catch (NoSuchFileException e) {
                // No term or vote has been stored yet, or this node has left the group.
                LOG.trace("no term yet", e);
            } catch (IOException e) {
                fatal.accept("cannot sync a Raft vote to disk", e);
            }
        }
    }
}
