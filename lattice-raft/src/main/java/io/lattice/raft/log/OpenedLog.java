package io.lattice.raft.log;

import com.google.common.base.Throwables;
import io.lattice.statemachine.raft.LogExtent;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;

/// Compares what Ratis has read of a log with what Lattice has found there. Ratis asks for files
/// through `java.io.File`, which reports a failed system call as an absent or empty file. A member
/// that went on with such a view would forget its vote, or entries that it has acknowledged.
///
/// Used while the group is being opened, before it responds to other nodes.
public final class OpenedLog {
    private final Path folder;
    private final LogExtent found;
    private volatile long storedTerm;

    /// Creates the comparison for one log.
    ///
    /// @param found the entries that [LogRepair] has found in the folder
    public OpenedLog(Path folder, LogExtent found) {
        this.folder = folder;
        this.found = found;
    }

    /// Throws unless Ratis has the stored term and vote. Call this before Ratis starts the member,
    /// because the first election would overwrite both.
    public void requireBallot(RaftStorage storage) throws IOException {
        TermFile.Ballot stored = new TermFile(folder).readBallot();
        RaftStorageMetadata read = storage.getMetadataFile().getMetadata();
        if (!stored.equals(new TermFile.Ballot(read.getTerm(), read.getVotedFor().toString()))) {
            throw misread("term %d and its vote".formatted(stored.term()), null);
        }
        storedTerm = stored.term();
    }

    /// Throws unless Ratis has the last entry that was found. A sole voter may already have appended
    /// entries, but those have a later term.
    public void requireEntries(RaftLog log) throws IOException {
        if (found.last() <= log.getSnapshotIndex()) {
            return;
        }
        TermIndex last = log.getTermIndex(found.last());
        boolean purged = found.last() < log.getStartIndex();
        if (!purged && (last == null || last.getTerm() > storedTerm)) {
            throw misread("the entries up to " + found.last(), null);
        }
    }

    /// Explains a failure to open the group if it is Ratis' own verdict on the log's folder, such as that
    /// the folder does not exist. Returns any other failure unchanged.
    public IOException explain(IOException failure) {
        StackTraceElement[] origin = Throwables.getRootCause(failure).getStackTrace();
        boolean verdict =
                origin.length > 0
                        && origin[0].getClassName().equals(RaftStorageImpl.class.getName());
        return verdict ? misread("the files", failure) : failure;
    }

    private IOException misread(String what, @Nullable IOException cause) {
        return new IOException(
                "the Raft library (Ratis) could not read %s of the Raft log in %s. It does not report the reason, which is usually an Input/output error. Check the disk, and start the node again"
                        .formatted(what, folder),
                cause);
    }
}
