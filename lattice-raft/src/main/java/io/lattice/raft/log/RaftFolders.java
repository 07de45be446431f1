package io.lattice.raft.log;

import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.raft.LogExtent;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Locates, moves and cleans up the folders in which Ratis keeps one Raft group's log. Used while
/// Ratis does not have the log open, except to finish a log that Ratis has just created.
public final class RaftFolders {
    private static final Logger LOG = LoggerFactory.getLogger(RaftFolders.class);
    private static final String FIRST_SEGMENT = "log_inprogress_0";

    private final Path wal;
    private final Path group;

    public RaftFolders(Path walDirectory, UUID groupId) {
        this.wal = walDirectory;
        this.group = walDirectory.resolve(groupId.toString());
    }

    /// Returns the folder that holds the log segments, the term and the vote.
    public Path log() {
        return group.resolve("current");
    }

    /// Returns whether a log exists, even an empty one. If it does, this node may have voted.
    public boolean hasLog() throws IOException {
        return FileTrees.exists(log().resolve(TermFile.NAME));
    }

    /// Returns whether a configuration is stored beside the log.
    public boolean hasConfiguration() throws IOException {
        return FileTrees.exists(new CommittedConfiguration(log()).file());
    }

    /// Throws if the stored configuration is gone, and the log's own were purged. The member would fall back to the
    /// group's founders, and could elect itself beside the real leader.
    ///
    /// @param covered the index up to which a checkpoint covers all entries, or -1
    public void requireMembers(LogExtent found, long covered) throws IOException {
        CommittedConfiguration stored = new CommittedConfiguration(log());
        // The log of a restored state begins with entry 1.
        boolean purged = found.isEmpty() ? covered > 0 : found.first() > 1;
        if (!purged || !hasLog() || stored.read() != null) {
            return;
        }
        AtomicBoolean logged = new AtomicBoolean();
        LogEntries.read(log(), entry -> logged.compareAndSet(false, entry.hasConfigurationEntry()));
        if (!logged.get()) {
            throw DamagedFile.refusal(stored.file(), "it is missing or empty");
        }
    }

    /// Moves the log to the folder `log` in a directory, and leaves behind an empty log with the
    /// same term and vote. The directory is created if necessary. After a crash during the move,
    /// [#discardHalfMade] leaves either the original log or the empty one.
    public void moveLog(Path directory) throws IOException {
        Path promises = emptied().resolve(TermFile.NAME);
        FileTrees.delete(emptied());
        Files.createDirectory(emptied());
        Files.copy(log().resolve(TermFile.NAME), promises);
        FileTrees.sync(promises);
        FileTrees.sync(emptied());
        FileTrees.sync(group);
        FileTrees.createPrivateDirectory(directory);
        Files.move(log(), directory.resolve("log"));
        FileTrees.sync(directory);
        Files.move(emptied(), log());
        FileTrees.sync(group);
    }

    /// Moves the log with its term and vote to the folder `log` in a directory, and leaves nothing
    /// behind. The directory is created if necessary. Use this only for a Raft identity that will
    /// never vote again.
    public void moveAll(Path directory) throws IOException {
        if (FileTrees.exists(group)) {
            FileTrees.createDirectories(directory);
            Files.move(group, directory.resolve("log"));
            FileTrees.sync(directory);
            FileTrees.sync(wal);
        }
    }

    private Path emptied() {
        return group.resolve("emptied");
    }

    /// Creates an empty log in a term in which this node has not voted. Ratis opens it like an
    /// existing log. A crash leaves either that log or a folder for [#discardHalfMade].
    public void createInTerm(long term) throws IOException {
        FileTrees.createDirectories(log());
        new TermFile(log()).create(term);
    }

    /// Makes a new log accessible only to its owner. That cannot be done beforehand, because Ratis
    /// refuses to create a log in an existing folder.
    public void makePrivate() {
        try {
            Files.setPosixFilePermissions(group, PosixFilePermissions.fromString("rwx------"));
        } catch (IOException e) {
            // Some file systems have fixed permissions.
            LOG.warn(
                    "cannot restrict the permissions of the Raft log's directory, so other users may be able to read it: {} (restrict access to the log directory yourself, with chmod 700 or the mount options)",
                    e.toString());
        }
    }

    /// Fsyncs the folders of a log that Ratis has just created, so that it survives a power loss.
    public void sync() throws IOException {
        FileTrees.sync(log());
        FileTrees.sync(group);
        FileTrees.sync(wal);
    }

    /// Completes or undoes folder operations that a crashed process left unfinished.
    ///
    /// A crash while Ratis creates the group's folder leaves a folder without a term file, which
    /// Ratis would mistake for a group. Such a folder is deleted: the node has never voted in it,
    /// and nothing in its first segment was ever acknowledged. On a full disk, versions up to 0.4.0
    /// left an empty term file instead.
    ///
    /// @param made whether this node's log of the group is known to have been fully created; a
    ///     missing term file is then corruption, and the folder is kept
    public void discardHalfMade(boolean made) throws IOException {
        if (FileTrees.exists(emptied())) {
            if (FileTrees.exists(log())) {
                FileTrees.delete(emptied());
            } else {
                Files.move(emptied(), log());
                FileTrees.sync(group);
            }
        }
        if (made || (hasLog() && Files.size(log().resolve(TermFile.NAME)) > 0)) {
            return;
        }
        boolean established =
                FileTrees.list(log()).stream()
                        .map(file -> file.getFileName().toString())
                        .anyMatch(name -> name.startsWith("log_") && !name.equals(FIRST_SEGMENT));
        if (!established) {
            FileTrees.delete(group);
        }
    }
}
