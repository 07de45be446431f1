package io.lattice.raft;

import io.lattice.proto.command.CommandBatch;
import io.lattice.raft.log.DelayedSync;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.read.ApplyWait;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.ApplyListener;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Passes on what the state machine reports.
final class ApplyEvents implements ApplyListener {
    private static final Logger LOG = LoggerFactory.getLogger(ApplyEvents.class);
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final String group;
    private final Proposer proposer;
    private final ReadIndex readIndex;
    private final ApplyWait applyWait;
    private final DelayedSync log;
    private final BiConsumer<String, Throwable> fatal;
    private final DurationHistogram durations = DurationHistogram.ofDisk();
    private final AtomicLong leaders = new AtomicLong();
    private volatile @Nullable String lastLeader;
    private long beganNanos; // the updater's

    /// The updater, once it has applied something.
    private volatile long applyThread = -1;

    /// @param group the name that people know
    ApplyEvents(
            String group,
            Proposer proposer,
            ReadIndex readIndex,
            ApplyWait applyWait,
            DelayedSync log,
            BiConsumer<String, Throwable> fatal) {
        this.group = group;
        this.proposer = proposer;
        this.readIndex = readIndex;
        this.applyWait = applyWait;
        this.log = log;
        this.fatal = fatal;
    }

    /// How long entries took to be applied, up to being visible to readers and watchers.
    DurationHistogram durations() {
        return durations;
    }

    /// How long the thread that applies has worked so far, milliseconds: an entry that takes long isn't stuck as long as this
    /// grows.
    long workedMs() {
        long thread = applyThread;
        return thread < 0
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(Math.max(0, THREADS.getThreadCpuTime(thread)));
    }

    /// Leaders that took the place of another one, as far as this node heard.
    long leaderChanges() {
        return Math.max(0, leaders.get() - 1);
    }

    @Override
    public boolean isOrigin(long origin) {
        return proposer.isOrigin(origin);
    }

    @Override
    public void committed(LogPosition position, CommandBatch batch) {
        beganNanos = System.nanoTime();
        applyThread = Thread.currentThread().threadId();
        proposer.committed(position, batch);
    }

    @Override
    public void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> outcomes) {
        durations.record(System.nanoTime() - beganNanos);
        proposer.applied(position, batch, outcomes);
        applyWait.advance(position.index());
    }

    @Override
    public void advanced(LogPosition position) {
        proposer.advanced(position);
        applyWait.advance(position.index());
    }

    @Override
    public void snapshotInstalled(LogPosition position) {
        proposer.snapshotInstalled();
        applyWait.advance(position.index());
    }

    @Override
    public void leaderChanged(@Nullable String leaderNodeId) {
        // Ratis tells one at a time, under its lock.
        boolean another = leaderNodeId != null && !leaderNodeId.equals(lastLeader);
        if (another) {
            lastLeader = leaderNodeId;
            leaders.incrementAndGet();
        }
        // Ratis holds its lock here.
        ForkJoinPool.commonPool()
                .execute(() -> {
                    proposer.leaderChanged();
                    if (another) {
                        LOG.info("{} leads group {}", leaderNodeId, group);
                    }
                });
    }

    @Override
    public void logSyncing(long last) throws IOException {
        log.flushing(last);
        readIndex.recordCommitIndex();
    }

    @Override
    public void failed(String what, Throwable cause) {
        fatal.accept(what, cause);
    }
}
