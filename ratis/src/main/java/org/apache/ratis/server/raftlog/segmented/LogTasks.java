package org.apache.ratis.server.raftlog.segmented;

import java.io.Closeable;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.DiskFailure;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/// Reports the failure of any task of the log writer, which ends the process. The log writer's
/// thread calls these hooks (`patches.txt`).
///
/// Ratis 3.3.0 reports only a failed append or the failed renaming of a full segment. It counts
/// other failed tasks as done. After a failed truncation, it confirms the entries that replace the
/// old ones without writing them.
@NullMarked
final class LogTasks {
    private LogTasks() {}

    /// Executes a task. Nothing that depends on it is confirmed before this method returns.
    static void execute(SegmentedRaftLog.Task task, RaftServer.Division member) throws IOException {
        try {
            task.execute();
        } catch (IOException | RuntimeException e) {
            DiskFailure.report(member, e);
            throw e;
        }
    }

    /// Closes the open segment, if there is one. Ratis would only log a failure.
    static void close(Logger unused, @Nullable Closeable[] segments) throws IOException {
        for (Closeable segment : segments) {
            if (segment != null) {
                segment.close();
            }
        }
    }
}
