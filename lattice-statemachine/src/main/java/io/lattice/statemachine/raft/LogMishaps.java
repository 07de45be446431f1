package io.lattice.statemachine.raft;

import com.google.common.base.Throwables;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.DiskFailure.PlacingException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deals with two things that can happen to the files of a state machine's Raft log.
final class LogMishaps {
    private static final Logger LOG = LoggerFactory.getLogger(LatticeStateMachine.class);

    private LogMishaps() {}

    /// Deletes a log that ends before the applied index, because Ratis would leave a gap when it
    /// appends to it. Runs before Ratis opens the log.
    ///
    /// This happens if the process died after a snapshot was moved into place but before Ratis
    /// purged the log that it covers. It also happens if the state was flushed with entries that
    /// the log had not fsynced. Those entries are committed and in the state, so nothing is lost.
    static void dropIfOutrun(Path current, LogExtent log, long applied) throws IOException {
        if (log.isEmpty() || log.last() >= applied) {
            return;
        }
        LOG.warn(
                "discarding the Raft log, which ends at entry {}, because the store is already at entry {}. No action is needed.",
                log.last(),
                applied);
        try (Stream<Path> files = Files.list(current)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                if (file.getFileName().toString().startsWith("log_")) {
                    Files.delete(file);
                }
            }
        }
        FileTrees.sync(current);
    }

    /// Says what has failed when Ratis reports a failure of the log.
    static String describe(Throwable cause) {
        String what =
                cause instanceof PlacingException
                        ? "the store or the Raft log can't be written"
                        : "the Raft log can't be written";
        return followsFailedCheck(cause)
                ? what
                        + ", probably because of a disk error while checking whether a file exists (see the kernel log)"
                : what;
    }

    /// Ratis takes a file whose `stat` fails for a missing one, and the system's reason is lost. It then
    /// fails an assertion that names a log segment, or renames a folder onto one that exists.
    private static boolean followsFailedCheck(Throwable failure) {
        Throwable root = Throwables.getRootCause(failure);
        return (root instanceof IllegalStateException
                        && String.valueOf(root.getMessage()).contains("/log_"))
                || (root instanceof FileSystemException e
                        && "Directory not empty".equals(e.getReason()));
    }
}
