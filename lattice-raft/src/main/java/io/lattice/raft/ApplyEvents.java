package io.lattice.raft;

import io.lattice.proto.command.CommandBatch;
import io.lattice.raft.log.DelayedSync;
import io.lattice.raft.metrics.BusyTime;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.read.ApplyWait;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.raft.ApplyListener;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives the events of one Raft group's state machine and forwards them to the write path, the
/// read path and the log's fsync policy. It also measures apply latency and counts leader changes.
final class ApplyEvents implements ApplyListener {
    private static final Logger LOG = LoggerFactory.getLogger(ApplyEvents.class);
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// The time from which applying an entry counts as slow, which is etcd's default.
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final String group;
    private final Proposer proposer;
    private final ApplyWait applyWait;
    private final DelayedSync log;
    private final BiConsumer<String, Throwable> fatal;
    private final Runnable active;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final DurationHistogram durations = DurationHistogram.ofDisk();
    private final BusyTime busy = new BusyTime();
    private final AtomicLong leaders = new AtomicLong();
    private volatile @Nullable String lastLeader;
    private long beganNanos; // the updater's

    /// The id of the apply thread, or -1 until that thread has applied an entry.
    private volatile long applyThread = -1;

    /// Creates the event listener of one group.
    ///
    /// @param group the group's human-readable name
    /// @param active is called when the log is written or the leader changes
    ApplyEvents(
            String group,
            Proposer proposer,
            ApplyWait applyWait,
            DelayedSync log,
            Runnable active,
            BiConsumer<String, Throwable> fatal) {
        this.group = group;
        this.proposer = proposer;
        this.applyWait = applyWait;
        this.log = log;
        this.active = active;
        this.fatal = fatal;
    }

    /// Returns the histogram of the time from the start of applying an entry until it is visible to
    /// readers and watchers.
    DurationHistogram durations() {
        return durations;
    }

    BusyTime busy() {
        return busy;
    }

    /// Returns the CPU time that the apply thread has used, in milliseconds. A slow entry does not
    /// count as stuck while this value grows.
    long workedMs() {
        long thread = applyThread;
        return thread < 0
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(Math.max(0, THREADS.getThreadCpuTime(thread)));
    }

    /// Returns how often this node has seen one leader replaced by another.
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
        busy.begin(beganNanos);
        applyThread = Thread.currentThread().threadId();
        proposer.committed(position, batch);
    }

    @Override
    public void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> outcomes) {
        long nanos = System.nanoTime() - beganNanos;
        busy.end(beganNanos + nanos);
        durations.record(nanos);
        if (nanos > SLOW_NANOS) {
            Count.SLOW_APPLIES.increment();
        }
        proposer.applied(position, batch, outcomes);
        reached(position);
    }

    @Override
    public void advanced(LogPosition position) {
        proposer.advanced(position);
        reached(position);
    }

    @Override
    public void snapshotInstalled(LogPosition position) {
        proposer.snapshotInstalled();
        reached(position);
    }

    private void reached(LogPosition position) {
        if (busy.isRunning()) {
            // The entry was not applied, because the store was damaged.
            busy.end(System.nanoTime());
        }
        applyWait.advance(position.index());
        listeners.forEach(Runnable::run);
    }

    /// Adds a callback that runs whenever the applied position advances.
    void onAdvance(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void leaderChanged(@Nullable String leaderNodeId) {
        // Ratis reports leader changes one at a time, under its lock.
        boolean another = leaderNodeId != null && !leaderNodeId.equals(lastLeader);
        if (another) {
            lastLeader = leaderNodeId;
            leaders.incrementAndGet();
        }
        active.run();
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
        active.run();
        log.flushing(last);
    }

    @Override
    public void failed(String what, Throwable cause) {
        fatal.accept(what, cause);
    }
}
