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
