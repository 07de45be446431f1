package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;

/// The log's folder, whose entries Ratis never syncs: a segment that it has begun, renamed or deleted could be gone, or back, after a
/// power loss, with all that was confirmed in it. Thread-safe.
public final class SyncedFolder {
    /// File systems stamp changes by a clock that moves in steps, of up to 10 ms on Linux: one that follows a look may bear the
    /// same time.
    private static final long STEP_MS = 20;

    private final Path folder;
    private volatile @Nullable FileTime synced;

    public SyncedFolder(Path folder) {
        this.folder = folder;
    }

    /// Syncs the folder if files have come, gone or changed their names since the last time.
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
