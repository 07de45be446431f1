package org.apache.ratis.server.raftlog.segmented;

import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ConcurrentUtils;
import org.apache.ratis.util.DataBlockingQueue;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/// An empty task that wakes an idle log writer when its log closes. The writer would notice that only after a second.
@NullMarked
final class LogWriterStop extends SegmentedRaftLog.Task {
    private LogWriterStop() {}

    /// Waits for the end of a writer that has been told to stop. Ratis calls this hook (`patches.txt`).
    static void await(
            TimeDuration timeout,
            ExecutorService writer,
            Consumer<TimeDuration> timedOut,
            DataBlockingQueue<SegmentedRaftLog.Task> queue) {
        // A writer whose queue is full is not idle.
        var _ = queue.offer(new LogWriterStop());
        ConcurrentUtils.shutdownAndWait(timeout, writer, timedOut);
    }

    @Override
    void execute() {}

    @Override
    long getEndIndex() {
        return RaftLog.INVALID_LOG_INDEX;
    }
}
