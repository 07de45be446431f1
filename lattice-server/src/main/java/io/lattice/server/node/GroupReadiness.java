package io.lattice.server.node;

import io.lattice.raft.GroupHandle;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.ProposalFailure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds out when a group that this node has opened can be served: when a first read index has passed, so that all is here that was
/// acknowledged before. Served earlier, clients that go to any node would wait here for what other nodes answer at once.
///
/// While nobody leads, no node has more to offer: then it is enough that all is applied that this node knows to be committed. So
/// serializable reads are served without a majority, and never show less than before this node stopped.
///
/// Thread-safe. Looks on a thread that groups share.
final class GroupReadiness {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReadiness.class);

    private static final long POLL_MS = 50;
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// A leader tries a node that was away for long every 3 s at the latest.
    private static final Duration LEADERLESS_MIN = Duration.ofSeconds(4);

    /// A fence that waits longer is asked for anew.
    private static final long FENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String group;
    private final GroupHandle raft;
    private final long leaderlessNanos;
    private final ScheduledExecutorService scheduler;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final AtomicBoolean afterReadIndex = new AtomicBoolean();
    private final long beganNanos = System.nanoTime();
    private volatile boolean closed;

    // Of the look under way.
    private long leaderSeenNanos = beganNanos;
    private long reportedNanos = beganNanos;

    /// @param electionTimeoutMax a follower may hear nothing of a leader for so long
    GroupReadiness(
            String group,
            GroupHandle raft,
            Duration electionTimeoutMax,
            ScheduledExecutorService scheduler) {
        this.group = group;
        this.raft = raft;
        this.leaderlessNanos = Math.max(LEADERLESS_MIN.toNanos(), 4 * electionTimeoutMax.toNanos());
        this.scheduler = scheduler;
    }

    /// Completes when the group can be served; never if it is closed before.
    CompletableFuture<Void> ready() {
        return ready;
    }

    boolean isReady() {
        return ready.isDone();
    }

    /// Begins to look.
    void start() {
        poll();
    }

    /// Looks no more.
    void close() {
        closed = true;
    }

    private void poll() {
        if (closed || isReady()) {
            return;
        }
        try {
            if (afterReadIndex.compareAndSet(false, true)) {
                raft.readIndex()
                        .await(System.nanoTime() + FENCE_NANOS, this::becomeReady, this::askAgain);
            }
            lookForLeader(System.nanoTime());
        } catch (RuntimeException e) {
            // The division may close meanwhile.
            LOG.debug("group {} could not be looked at", group, e);
        }
        try {
            var _ = scheduler.schedule(this::poll, POLL_MS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the node stops", e);
        }
    }

    private void becomeReady() {
        if (ready.complete(null)) {
            LOG.info(
                    "group {} is ready after {} ms",
                    group,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
        }
    }

    private void askAgain(ProposalFailure failure) {
        LOG.debug("group {}: no read fence: {}", group, failure);
        afterReadIndex.set(false);
    }

    private void lookForLeader(long now) {
        RaftView view = raft.view();
        String leader = view.leader();
        long applied = view.appliedIndex();
        long committed = view.committedIndex();
        if (leader != null) {
            leaderSeenNanos = now;
        } else if (now - leaderSeenNanos >= leaderlessNanos && applied >= committed) {
            LOG.warn("group {} has no leader: only serializable reads are served", group);
            becomeReady();
            return;
        }
        if (now - reportedNanos >= REPORT_NANOS) {
            reportedNanos = now;
            LOG.info(
                    "group {} isn't ready: {} of {} committed log entries are applied, {}",
                    group,
                    applied + 1,
                    committed + 1,
                    leader == null ? "and no leader is known" : leader + " leads");
        }
    }
}
