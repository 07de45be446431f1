package io.lattice.server.node;

import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.ProposalFailure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects when a Raft group that this node has just opened is ready to serve clients. Normally
/// that is when a first read index request completes, which proves that this node has applied every
/// write acknowledged earlier. If the node served sooner, clients would wait here for requests that
/// other nodes could serve immediately.
///
/// A read index request cannot complete without a leader. If this node knows no leader for four
/// seconds or four maximum election timeouts, whichever is longer, it stops waiting for that
/// request. The group then becomes ready once this node has applied every entry that it knows to be
/// committed. Serializable reads are therefore served without a quorum, and never return older data
/// than before the node stopped.
///
/// Thread-safe. Polls on a scheduler that all groups share.
final class GroupReadiness {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReadiness.class);

    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// The minimum time without a leader before the group is served anyway. A leader retries a
    /// long-absent node at least every 3 s.
    private static final Duration LEADERLESS_MIN = Duration.ofSeconds(4);

    /// The timeout after which a read index request is sent again.
    private static final long FENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String group;
    private final GroupHandle raft;
    private final long leaderlessNanos;
    private final PeriodicTask polling;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final AtomicBoolean afterReadIndex = new AtomicBoolean();
    private final long beganNanos = System.nanoTime();

    // Accessed only by the poll that is running.
    private long leaderSeenNanos = beganNanos;
    private long reportedNanos = beganNanos;

    /// Creates the readiness check of one group.
    ///
    /// @param electionTimeoutMax the longest time that a follower may go without hearing from a
    ///     leader
    GroupReadiness(
            String group,
            GroupHandle raft,
            Duration electionTimeoutMax,
            ScheduledExecutorService scheduler) {
        this.group = group;
        this.raft = raft;
        this.leaderlessNanos = Math.max(LEADERLESS_MIN.toNanos(), 4 * electionTimeoutMax.toNanos());
        // The Ratis division may close concurrently.
        this.polling =
                new PeriodicTask(
                        scheduler,
                        () -> PAUSE,
                        this::poll,
                        e -> LOG.debug("group {} could not be checked", group, e));
    }

    /// Returns a future that completes when the group can be served. It never completes if this
    /// check is closed first.
    CompletableFuture<Void> ready() {
        return ready;
    }

    boolean isReady() {
        return ready.isDone();
    }

    /// Starts polling.
    void start() {
        polling.startNow();
    }

    /// Stops polling.
    void close() {
        polling.stop();
    }

    private void poll() {
        if (afterReadIndex.compareAndSet(false, true)) {
            raft.readIndex()
                    .await(System.nanoTime() + FENCE_NANOS, this::becomeReady, this::askAgain);
        }
        lookForLeader(System.nanoTime());
    }

    private void becomeReady() {
        polling.stop();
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
            LOG.warn(
                    "group {} has no leader: only serializable reads are served. If this persists, start the group's voters that are down, or check the network and the certificates between their Raft ports.",
                    group);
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
