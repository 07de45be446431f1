package io.lattice.raft.log;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;

/// Checks whether the term that Ratis reports has reached the file in which Ratis stores its term
/// and vote. Not thread-safe.
///
/// Ratis raises its term in memory before it replaces the file, and makes no promise to other nodes
/// until the file is replaced. If the write fails, Ratis only logs the error, and may then wait for
/// other nodes forever. If the disk hangs, so does everything that needs Ratis' lock. Only this
/// check reveals either failure.
public final class TermFile {
    private static final String NAME = "raft-meta";

    private final Path file;
    private final Path scratch;
    private long storedTerm;

    public TermFile(Path logFolder) {
        this.file = logFolder.resolve(NAME);
        this.scratch = logFolder.resolve(NAME + ".tmp");
    }

    /// Whether a term has been stored on disk.
    public enum Status {
        STORED,
        /// The file with the term is being written or fsynced.
        BEING_STORED,
        /// The term is not on disk, and no write of it is in progress.
        NOT_STORED
    }

    /// Returns whether a term is on disk. Reads the disk only if the term differs from the one last
    /// read from the file.
    public Status status(long term) throws IOException {
        if (term == storedTerm) {
            return Status.STORED;
        }
        // Checked before the file is read, because the temporary file disappears once it replaces
        // the file.
        boolean underWay = Files.exists(scratch);
        storedTerm = read();
        // The file may be newer than the term that Ratis reported a moment ago.
        if (term <= storedTerm) {
            return Status.STORED;
        }
        return underWay ? Status.BEING_STORED : Status.NOT_STORED;
    }

    private long read() throws IOException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            // Ratis' term is 0 then, too.
            return 0;
        }
        return Long.parseLong(properties.getProperty("term", "0"));
    }
}
