package io.lattice.raft.ratis;

import io.lattice.statemachine.raft.FollowerHold;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages a log appender's attempts to send a snapshot to its follower. It runs one
/// [SnapshotSender] at a time, with a backoff after each failure. Used by the appender's thread.
final class SnapshotTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfers.class);

    /// The pause doubles with each failure that follows the one before within [#SERIES_NANOS]: each
    /// attempt verifies the files that the follower has, and its disk may be full.
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(8);
    private static final long SERIES_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LogAppender appender;
    private final long term;
    private final FollowerChannels channels;

    private volatile @Nullable FutureTask<TermIndex> running;
    private boolean forRepair;
    private long failedNanos = System.nanoTime() - SERIES_NANOS;
    private long pauseNanos;

    /// Creates the manager for one appender.
    ///
    /// @param term the term in which the appender's node leads
    SnapshotTransfers(LogAppender appender, long term, FollowerChannels channels) {
        this.appender = appender;
        this.term = term;
        this.channels = channels;
    }

    /// Returns whether an attempt has started and its result has not been polled yet. Thread-safe.
    boolean isRunning() {
        return running != null;
    }

    /// Returns whether an attempt is running whose follower takes no entries until it has ended.
    boolean holdsEntries() {
        return isRunning() && !forRepair;
    }

    /// Begins an attempt unless there is a pause. The appender is woken when the attempt ends.
    ///
    /// @param newest see [SnapshotSender]
    /// @param repair whether the follower has the log, and needs the snapshot to repair its store
    void begin(FollowerHold hold, TermIndex newest, boolean repair) throws IOException {
        if (System.nanoTime() - failedNanos < pauseNanos) {
            return;
        }
        Callable<TermIndex> attempt =
                new SnapshotSender(appender, term, channels.snapshot(), hold, newest, repair)::send;
        FutureTask<TermIndex> task =
                new FutureTask<>(attempt) {
                    @Override
                    protected void done() {
                        appender.getEventAwaitForSignal().signal();
                    }
                };
        forRepair = repair;
        running = task;
        Thread.ofPlatform().name("lattice-snapshot-sender").daemon().start(task);
    }

    /// Returns the entry up to which the follower has the state if an attempt has just succeeded.
    @Nullable TermIndex poll() throws InterruptedException {
        FutureTask<TermIndex> task = running;
        if (task == null || !task.isDone()) {
            return null;
        }
        running = null;
        try {
            TermIndex installed = task.get();
            LOG.info(
                    "{} has the snapshot at entry {}",
                    appender.getFollowerId(),
                    installed.getIndex());
            return installed;
        } catch (ExecutionException e) {
            failed(e.getCause());
            return null;
        }
    }

    private void failed(@Nullable Throwable cause) {
        long now = System.nanoTime();
        pauseNanos =
                now - failedNanos >= SERIES_NANOS
                        ? PAUSE_NANOS_MIN
                        : Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
        failedNanos = now;
        if (cause instanceof IOException) {
            LOG.warn(
                    "failed to send a snapshot to {}: {} (the leader tries again by itself; if it persists, check both nodes' logs and disks, and the network between them)",
                    appender.getFollowerId(),
                    cause.getMessage());
        } else {
            LOG.warn(
                    "failed to send a snapshot to {}. The leader tries again by itself. If it persists, report a bug with this log.",
                    appender.getFollowerId(),
                    cause);
        }
    }

    /// Interrupts the attempt that is running.
    void close() {
        FutureTask<TermIndex> task = running;
        running = null;
        if (task != null) {
            task.cancel(true);
        }
    }
}
