package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file beside a Raft log which says that the group's leader lacks entries of this log that Raft guarantees it to have.
/// That happens if a majority was put back from older disk images. This member may then have the only copy of some writes,
/// so it stays stopped: it would otherwise serve them, and apply the leader's entries on top of them.
public record DivergenceMark(Path logFolder) {
    private Path file() {
        return logFolder.resolve("diverged");
    }

    /// Writes the file, and fsyncs it.
    ///
    /// @param evidence what has shown the difference
    public void write(String evidence) throws IOException {
        HeldDirectory.beforeWrite(logFolder);
        Files.writeString(file(), evidence + "\n", StandardCharsets.UTF_8);
        FileTrees.sync(file());
        FileTrees.sync(logFolder);
    }

    /// Refuses to open the group's log while the file exists.
    ///
    /// @throws DirectoryException if it does
    public void requireAbsent(String group) throws IOException {
        if (FileTrees.exists(file())) {
            throw new DirectoryException(explanation(group));
        }
    }

    /// Says why the member does not run, and what to do.
    public String explanation(String group) {
        return "this node has writes of group %s that its leader lacks, so some members, perhaps this one, were probably put back from older copies of their disks. This node stays stopped and keeps its data. Run `lattice recover` here to choose which data to keep. If only the others run on older copies, and they get their newest disks back instead, delete the file %s and start this node again"
                .formatted(group, file());
    }
}
