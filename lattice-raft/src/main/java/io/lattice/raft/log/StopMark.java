package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file beside a Raft log that keeps its member stopped, until an operator has chosen between two histories.
public enum StopMark {
    /// The group's leader lacks entries of this log that Raft guarantees it to have. That happens if a majority was put
    /// back from older disk images. This member may then have the only copy of some writes. It would otherwise serve them,
    /// and apply the leader's entries on top of them.
    DIVERGED(
            "diverged",
            "this node has writes of group %s that its leader lacks, so some members, perhaps this one, were probably put back from older copies of their disks. This node stays stopped and keeps its data. Run `lattice recover` here to choose which data to keep. If only the others run on older copies, and they get their newest disks back instead, delete the file %s and start this node again"),

    /// This node has bootstrapped the group alone and without data, and the members of its earlier cluster have called it
    /// since.
    SECOND_CLUSTER(
            "second-cluster",
            "this node started without data and bootstrapped group %s alone, but another node calls it as a member of an earlier cluster. This node stays stopped and keeps its data. If its disk was not mounted, mount it. Run `lattice recover` here to see what each cluster has. To rejoin the earlier cluster without the writes that this node has accepted, move its data and log directories aside, and start it while that cluster runs. To keep this node's cluster instead, stop the former members, delete the file %s and start this node again");

    private final String fileName;
    private final String text;

    StopMark(String fileName, String text) {
        this.fileName = fileName;
        this.text = text;
    }

    /// Writes the file, and fsyncs it.
    ///
    /// @param evidence what has shown the difference
    public void write(Path logFolder, String evidence) throws IOException {
        Path file = logFolder.resolve(fileName);
        HeldDirectory.beforeWrite(file);
        Files.writeString(file, evidence + "\n", StandardCharsets.UTF_8);
        FileTrees.sync(file);
        FileTrees.sync(logFolder);
    }

    /// Refuses to open a group's log while one of the files exists.
    ///
    /// @throws DirectoryException if one does
    public static void requireNone(Path logFolder, String group) throws IOException {
        for (StopMark mark : values()) {
            if (FileTrees.exists(logFolder.resolve(mark.fileName))) {
                throw new DirectoryException(mark.explanation(logFolder, group));
            }
        }
    }

    /// Says why the member does not run, and what to do.
    public String explanation(Path logFolder, String group) {
        return text.formatted(group, logFolder.resolve(fileName));
    }
}
