package io.lattice.raft.leader;

import io.lattice.raft.ratis.Follower;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import io.lattice.raft.write.Voters;
import io.lattice.statemachine.raft.OnDemandThread;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers this node's leadership of one Raft group to another voter, and reports which followers
/// are caught up. Thread-safe.
///
/// A leader that merely steps down may win the next election itself. So leadership is first offered
/// to a specific follower: the healthiest one with the longest log among those that responded recently.
///
/// Transfers run on a dedicated thread, `lattice-leadership`, because they need Ratis' lock, which
/// a hung disk can keep held for a long time. Only one transfer for the watchdog or for balancing
/// is in progress at a time. Further ones are dropped meanwhile.
public final class Leadership implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);

    /// A follower that lags by more entries must catch up before it can lead.
    private static final long LAG_ENTRIES_MAX = 1_000;

    /// How long leader balancing avoids a node that had to give up leadership.
    private static final long RELIEF_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final RatisCalls calls;
    private final RaftView view;
    private final Supplier<List<Follower>> followers;
    private final ToIntFunction<String> handicaps;
    private final long answeredMsMax;
    private volatile @Nullable Long relievedNanos;
    private final AtomicBoolean underWay = new AtomicBoolean();
    private final ExecutorService thread = OnDemandThread.named("lattice-leadership");

    /// Creates the leadership control of one group.
    ///
    /// @param handicaps returns how much speaks against a voter as the leader
    /// @param answeredMsMax the longest time that a follower may have been silent and still be
    ///     chosen as the next leader
    public Leadership(
            RatisCalls calls,
            RaftView view,
            Supplier<List<Follower>> followers,
            ToIntFunction<String> handicaps,
            long answeredMsMax) {
        this.handicaps = handicaps;
        this.calls = calls;
        this.view = view;
        this.followers = followers;
        this.answeredMsMax = answeredMsMax;
    }

    /// Transfers leadership to the best follower, or steps down if there is none or it is not
    /// elected. Returns immediately.
    public void handOver(String reason) {
        if (!underWay.compareAndSet(false, true)) {
            return;
        }
        relievedNanos = System.nanoTime();
        LOG.warn(
                "giving up leadership: {} (the group elects a leader by itself; `lattice status` shows whether this node needs attention)",
                reason);
        thread.execute(this::handOver);
    }

    private void handOver() {
        CompletableFuture<Boolean> handed =
                successor().map(this::transfer).orElse(CompletableFuture.completedFuture(false));
        var _ =
                handed.exceptionally(e -> false)
                        .thenComposeAsync(
                                done ->
                                        done
                                                ? CompletableFuture.completedFuture(true)
                                                : request(null),
                                thread)
                        .whenComplete((done, e) -> underWay.set(false));
    }

    /// Transfers leadership to the best follower, if there is one, before this node stops.
    /// Completes immediately if this node is not the leader.
    ///
    /// @return a future of whether this node is rid of the leadership; never fails
    public CompletableFuture<Boolean> leave() {
        if (!view.leads()) {
            return CompletableFuture.completedFuture(true);
        }
        return onThread(() -> successor().map(this::transfer));
    }

    /// Transfers leadership to a given node, unless a transfer is already in progress.
    ///
    /// @return a future of whether that node has become the leader; never fails
    public CompletableFuture<Boolean> moveTo(String raftId) {
        if (!underWay.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(false);
        }
        LOG.info("handing leadership to {}", raftId);
        return onThread(() -> Optional.of(transfer(raftId)))
                .whenComplete((done, e) -> underWay.set(false));
    }

    /// Starts to transfer leadership to the best of some voters. This node stays the leader if that fails.
    ///
    /// @return false if no transfer is possible at the moment
    public boolean handOverTo(Predicate<String> wanted, String reason) {
        String successor = successor(wanted).orElse(null);
        if (successor == null
                || underWay.get()
                || !view.isReadyLeader()
                || !view.isInForce(view.configuration())) {
            return false;
        }
        relievedNanos = System.nanoTime();
        LOG.info("giving up leadership: {}", reason);
        var _ = moveTo(successor);
        return true;
    }

    /// Stands for election without waiting for the election timeout, unless the term of the leader
    /// that has exited is over. Returns immediately.
    public void succeed(String leader, long term) {
        thread.execute(() -> {
            try {
                TermIndex last = view.lastEntry();
                if (last != null && last.getTerm() == term && calls.startElection(leader, last)) {
                    LOG.info(
                            "standing for election, because the port of the leader {} refuses connections",
                            leader);
                }
            } catch (IOException | IllegalStateException e) {
                LOG.debug("the group is closing", e);
            }
        });
    }

    private CompletableFuture<Boolean> onThread(
            Supplier<Optional<CompletableFuture<Boolean>>> begin) {
        return CompletableFuture.supplyAsync(begin, thread)
                .thenCompose(begun -> begun.orElse(CompletableFuture.completedFuture(false)))
                .exceptionally(e -> {
                    LOG.debug("leadership was not handed over", e);
                    return false;
                });
    }

    private Stream<Follower> heard() {
        Voters voters = view.voters();
        return followers.get().stream()
                .filter(f -> voters.contains(f.raftId()) && f.heardMs() <= answeredMsMax);
    }

    /// Returns the Raft identities of the voters that are caught up, including this node. A voter
    /// is caught up if it responded recently and lacks at most the latest entries.
    public Set<String> keepUp() {
        long committed = view.committedIndex();
        Set<String> current =
                heard().filter(f -> f.matchIndex() >= Math.max(0, committed - LAG_ENTRIES_MAX))
                        .map(Follower::raftId)
                        .collect(Collectors.toCollection(HashSet::new));
        current.add(view.raftId());
        return current;
    }

    /// Returns whether a follower is known to have the log on disk up to an index.
    public boolean hasStored(String raftId, long index) {
        return followers.get().stream()
                .anyMatch(f -> f.raftId().equals(raftId) && f.matchIndex() >= index);
    }

    /// Returns the result of [#keepUp] without this node.
    public Set<String> othersThatKeepUp() {
        Set<String> others = keepUp();
        others.remove(view.raftId());
        return others;
    }

    /// Returns whether a follower has been silent for `ms`, and for longer than the normal gap
    /// between its heartbeat responses.
    public boolean isSilentFor(String raftId, long ms) {
        return followers.get().stream()
                .anyMatch(f ->
                        f.raftId().equals(raftId) && f.heardMs() >= Math.max(ms, answeredMsMax));
    }

    /// Returns whether this node recently gave up leadership because it could not do its work.
    public boolean wasRelieved() {
        Long at = relievedNanos;
        return at != null && System.nanoTime() - at < RELIEF_NANOS;
    }

    private Optional<String> successor() {
        return successor(_ -> true);
    }

    /// Returns the healthiest voter with the longest log among those that match `wanted` and responded
    /// recently. Voters that are caught up come first.
    public Optional<String> successor(Predicate<String> wanted) {
        Set<String> caughtUp = keepUp();
        return heard().filter(f -> wanted.test(f.raftId()))
                .max(
                        Comparator.comparing((Follower f) -> caughtUp.contains(f.raftId()))
                                .thenComparingInt(f -> -handicaps.applyAsInt(f.raftId()))
                                .thenComparingLong(Follower::matchIndex))
                .map(Follower::raftId);
    }

    /// Transfers leadership to a given node.
    ///
    /// @return a future of whether that node has become the leader; it fails with the reason if the
    ///     transfer is impossible
    public CompletableFuture<Boolean> transfer(String raftId) {
        return request(raftId);
    }

    private CompletableFuture<Boolean> request(@Nullable String newLeader) {
        try {
            return calls.transferLeadership(newLeader)
                    .whenComplete((reply, e) -> {
                        if (e != null || !reply.isSuccess()) {
                            // A leader whose disk hangs does not learn of its success.
                            LOG.warn(
                                    "the leadership transfer may have failed: {} (no action is needed if `lattice status` shows a healthy leader)",
                                    reply,
                                    e);
                        }
                    })
                    .thenApply(RaftClientReply::isSuccess);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
