package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Notices that the segments of an open Raft log were deleted or emptied. Ratis would keep writing to its open file, and the
/// member would acknowledge writes that no restart finds. The member then saves its state, and ends the process.
///
/// The check runs once a second while entries are applied, and rarely otherwise. Thread-safe. Only [#close] may block.
public final class LogWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogWatch.class);

    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(15);

    /// The watch's access to the member.
    public interface Member {
        /// Returns the first entry that the log has and no checkpoint covers, or [Long#MAX_VALUE].
        long firstNeeded();

        boolean isSoleVoter();

        /// Stops applying entries, and makes a checkpoint.
        void rescueState(Throwable cause) throws IOException;

        /// Ends the process.
        void fail(String what, Throwable cause);
    }

    private final Path folder;
    private final AtomicBoolean checking = new AtomicBoolean();

    // Used by the ticker only.
    private long checkedNanos = System.nanoTime();
    private long checkedIndex = -1;

    /// Whether the last check has failed. A single one may have met a rename.
    private volatile boolean suspect;

    private boolean closed; // guarded by this

    public LogWatch(Path folder) {
        this.folder = folder;
    }

    /// Starts a check in the background if one is due.
    ///
    /// @param stored an entry that is committed, and has been written to this log
    public void tick(long nowNanos, long stored, Member member) {
        long pauseNanos = suspect || stored != checkedIndex ? BUSY_NANOS : IDLE_NANOS;
        if (nowNanos - checkedNanos >= pauseNanos && checking.compareAndSet(false, true)) {
            checkedNanos = nowNanos;
            checkedIndex = stored;
            Thread.ofVirtual().name("log-watch").start(() -> check(stored, member));
        }
    }

    private void check(long stored, Member member) {
        try {
            boolean lost = LogRepair.lacks(folder, member::firstNeeded, stored);
            if (lost && suspect) {
                end(member);
                return;
            }
            suspect = lost;
        } catch (IOException | RuntimeException e) {
            LOG.debug("a failing disk, a rename or a closing group proves no loss", e);
        }
        checking.set(false);
    }

    private synchronized void end(Member member) {
        if (closed) {
            return;
        }
        IOException cause =
                new IOException("its segments in " + folder + " were deleted or emptied");
        try {
            boolean alone = member.isSoleVoter();
            // A member with peers has acknowledged entries that no checkpoint will have, so it must
            // rejoin. The whole folder may be gone already.
            if (!alone && Files.deleteIfExists(folder.resolve(TermFile.NAME))) {
                FileTrees.sync(folder);
            }
            member.rescueState(cause);
            if (alone) {
                // It has acknowledged only what it has applied, and can start from the checkpoint.
                LogRepair.deleteSegments(folder);
            }
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(e);
        }
        member.fail("the Raft log is no longer on disk", cause);
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
