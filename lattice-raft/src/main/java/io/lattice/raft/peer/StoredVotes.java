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

/// Makes this node's term and vote in each group survive a power loss before another node hears of them. Ratis syncs the file that
/// holds them and renames it into place, which a power loss could undo: the node would vote again in a term in which it has voted.
/// Thread-safe.
public final class StoredVotes {
    private static final Logger LOG = LoggerFactory.getLogger(StoredVotes.class);
    private static final String NAME = "raft-meta";

    private final Function<UUID, Path> logFolders;
    private final BiConsumer<String, Throwable> fatal;
    private final Map<UUID, Vote> groups = new ConcurrentHashMap<>();

    /// @param logFolders where Ratis keeps term and vote of a group
    /// @param fatal ends the process, if the disk refuses
    public StoredVotes(Function<UUID, Path> logFolders, BiConsumer<String, Throwable> fatal) {
        this.logFolders = logFolders;
        this.fatal = fatal;
    }

    /// Syncs the folder if term or vote have changed since the last time.
    public void sync(UUID group) {
        groups.computeIfAbsent(group, id -> new Vote(logFolders.apply(id))).sync();
    }

    /// Which file holds term and vote: each change is a new file.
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
                // Nothing was promised yet, or the group was left.
                LOG.trace("no term yet", e);
            } catch (IOException e) {
                fatal.accept("a vote can't be made durable", e);
            }
        }
    }
}
