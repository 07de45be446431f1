package io.lattice.raft.log;

import com.google.common.primitives.Longs;
import io.lattice.raft.files.PropertiesFiles;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Properties;

/// The file in which Ratis stores its term and vote. This class verifies it at a start, and later
/// checks whether the term that Ratis reports has reached it. Not thread-safe.
///
/// Ratis raises its term in memory before it replaces the file, and makes no promise to other nodes
/// until the file is replaced. If the disk hangs, so does everything that needs Ratis' lock. Only
/// this check reveals that.
public final class TermFile {
    static final String NAME = "raft-meta";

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
        return readBallot().term();
    }

    /// A term, and the Raft identity for which this member has voted in it, or an empty string.
    public record Ballot(long term, String vote) {}

    /// Returns the content of the file.
    ///
    /// @throws IOException if the file is damaged or cannot be read
    public Ballot readBallot() throws IOException {
        Properties stored = PropertiesFiles.read(file);
        if (stored == null) {
            // Ratis' term is 0 then, too.
            return new Ballot(0, "");
        }
        Long term = Longs.tryParse(stored.getProperty("term", ""));
        String vote = stored.getProperty("votedFor");
        if (term == null || vote == null) {
            throw DamagedFile.refusal(
                    file, "it lacks the term or the vote, so this member could vote twice");
        }
        return new Ballot(term, vote);
    }

    /// Checks the file, and adds its checksum if it has none. Call this before Ratis opens the group.
    ///
    /// @throws IOException if the file is damaged
    public void verify() throws IOException {
        var _ = read();
        PropertiesFiles.addChecksum(file);
    }

    /// Creates the file with a term in which this node has not voted.
    void create(long term) throws IOException {
        Properties content = new Properties();
        content.setProperty("term", Long.toString(term));
        content.setProperty("votedFor", "");
        PropertiesFiles.write(file, content, null);
    }
}
