package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;

/// Where Ratis keeps a group's log. Used before Ratis opens it.
public final class RaftFolders {
    private static final String PROMISES = "raft-meta";
    private static final String CONFIGURATION = "raft-meta.conf";
    private static final String FIRST_SEGMENT = "log_inprogress_0";

    private final Path wal;
    private final Path group;

    public RaftFolders(Path walDirectory, UUID groupId) {
        this.wal = walDirectory;
        this.group = walDirectory.resolve(groupId.toString());
    }

    /// Segments, term and vote.
    public Path log() {
        return group.resolve("current");
    }

    /// Whether there is a log, empty or not: this node may have voted.
    public boolean hasLog() {
        return Files.exists(log().resolve(PROMISES));
    }

    /// Returns whether Ratis has stored a configuration beside the log.
    public boolean hasConfiguration() {
        return Files.exists(log().resolve(CONFIGURATION));
    }

    /// Moves the log to the folder `log` in a directory, which is made if need be, and leaves an empty one with the same term and vote. A crash meanwhile leaves one or the
    /// other, once [#discardHalfMade] has run.
    public void moveLog(Path directory) throws IOException {
        Path promises = emptied().resolve(PROMISES);
        FileTrees.delete(emptied());
        Files.createDirectory(emptied());
        Files.copy(log().resolve(PROMISES), promises);
        FileTrees.sync(promises);
        FileTrees.sync(emptied());
        FileTrees.sync(group);
        Files.createDirectories(directory);
        Files.move(log(), directory.resolve("log"));
        FileTrees.sync(directory);
        Files.move(emptied(), log());
        FileTrees.sync(group);
    }

    /// Moves the log with term and vote to the folder `log` in a directory, which is made if need be, and leaves nothing: only for an identity that
    /// votes no more.
    public void moveAll(Path directory) throws IOException {
        if (Files.exists(group)) {
            FileTrees.createDirectories(directory);
            Files.move(group, directory.resolve("log"));
            FileTrees.sync(directory);
            FileTrees.sync(wal);
        }
    }

    private Path emptied() {
        return group.resolve("emptied");
    }

    /// Makes a log that Ratis has just made survive a power loss.
    public void sync() throws IOException {
        FileTrees.sync(log());
        FileTrees.sync(group);
        FileTrees.sync(wal);
    }

    /// Finishes or undoes what a process that died has begun. One that died while Ratis made the group's folder leaves one without a term, which Ratis would take
    /// for a group. It has never voted, and what the first segment may hold was never acknowledged.
    ///
    /// @param made whether this node's log in the group was known to be made: a term that is missing is damage then
    public void discardHalfMade(boolean made) throws IOException {
        if (Files.exists(emptied())) {
            if (Files.exists(log())) {
                FileTrees.delete(emptied());
            } else {
                Files.move(emptied(), log());
                FileTrees.sync(group);
            }
        }
        if (made || !Files.isDirectory(group) || hasLog()) {
            return;
        }
        boolean established = false;
        if (Files.isDirectory(log())) {
            try (Stream<Path> files = Files.list(log())) {
                established =
                        files.map(file -> file.getFileName().toString())
                                .anyMatch(name ->
                                        name.startsWith("log_") && !name.equals(FIRST_SEGMENT));
            }
        }
        if (!established) {
            FileTrees.delete(group);
        }
    }
}
