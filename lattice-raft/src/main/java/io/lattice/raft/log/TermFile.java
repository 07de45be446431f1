package io.lattice.raft.log;

import com.google.common.primitives.Longs;
import io.lattice.raft.files.TextFiles;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Properties;

/// Checks whether the term that Ratis reports has reached the file in which Ratis stores its term
/// and vote. Not thread-safe.
///
/// Ratis raises its term in memory before it replaces the file, and makes no promise to other nodes
/// until the file is replaced. If the disk hangs, so does everything that needs Ratis' lock. Only
/// this check reveals that.
public final class TermFile {
    private static final String NAME = "raft-meta";

    private final Path file;
    private long storedTerm;

    public TermFile(Path logFolder) {
        this.file = logFolder.resolve(NAME);
    }

    /// Returns whether a term is on disk. Reads the disk only if the term differs from the one last
    /// read from the file.
    public boolean isStored(long term) throws IOException {
        if (term != storedTerm) {
            storedTerm = read();
        }
        // The file may be newer than the term that Ratis reported a moment ago.
        return term <= storedTerm;
    }

    private long read() throws IOException {
        // Without a file, Ratis' term is 0, too.
        return FileTrees.exists(file) ? term(TextFiles.properties(file)) : 0;
    }

    private long term(Properties stored) throws IOException {
        Long term = Longs.tryParse(stored.getProperty("term", ""));
        if (term == null || !stored.containsKey("votedFor")) {
            throw DamagedFile.refusal(
                    file, "it lacks the term or the vote, so this member could vote twice");
        }
        return term;
    }

    /// Checks the file. Call this before Ratis opens the group.
    ///
    /// @throws IOException if the file is damaged
    public void verify() throws IOException {
        var _ = read();
    }
}
