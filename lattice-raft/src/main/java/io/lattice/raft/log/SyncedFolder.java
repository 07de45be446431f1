package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;

/// Fsyncs the Raft log's folder when its contents have changed. Ratis never fsyncs the folder
/// itself. So a power loss could undo the creation, renaming or deletion of a segment, and lose the
/// acknowledged entries in it. Thread-safe.
public final class SyncedFolder {
    /// File systems take timestamps from a clock that advances in steps, of up to 10 ms on Linux. A
    /// change right after a check may therefore have the same timestamp as the one before it.
    private static final long STEP_MS = 20;

    private final Path folder;
    private volatile @Nullable FileTime synced;

    public SyncedFolder(Path folder) {
        this.folder = folder;
    }

    /// Fsyncs the folder if files have been created, deleted or renamed since the last call.
    public void sync() throws IOException {
        FileTime modified = Files.getLastModifiedTime(folder);
        if (modified.equals(synced)) {
            return;
        }
        boolean past = Math.abs(System.currentTimeMillis() - modified.toMillis()) > STEP_MS;
        FileTrees.sync(folder);
        if (past) {
            synced = modified;
        }
    }
}
