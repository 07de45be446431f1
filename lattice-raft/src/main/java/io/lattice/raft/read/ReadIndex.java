package io.lattice.raft.read;

import io.lattice.proto.peer.ReadIndexReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Overlap;
import io.lattice.raft.write.Pauses;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Voters;
import io.lattice.statemachine.metrics.Count;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes reads linearizable with Raft's read index protocol. It finds a log index that covers every write that was
/// acknowledged before a read arrived. The read runs once that index is applied on this node. Ratis' own linearizable read is
/// not used, because it can respond without contacting any other node.
///
/// An index is valid if these three things have happened after the read's arrival, in any order:
///
/// 1. The ready leader of a term t has read its [CoveringIndex].
/// 2. That leader has read its configuration.
/// 3. Each member of a majority of that configuration has had the term t.
///
/// A write of a later term that was acknowledged before the read would need an earlier election. Its majority would have
/// raised their terms, because a node stores its term before it votes, and would overlap with the majority that still had t.
/// So there is no such write, and the index covers all others. Lower terms do not count, because a node reports term 0
/// while it starts, and while it may have forgotten a term.
///
/// Reads are batched into rounds. A round takes all waiting reads, and later reads wait for the next round ([RoundTiming]).
/// If a round is slow, the next one starts concurrently. [LeaderInquiry] and [FollowerInquiry] send a round's messages.
///
/// Safety does not depend on response times, so a round has no timeout of its own. Whatever the
/// latency, a response serves only the reads of the round that requested it, and no later ones. A
/// round that still has waiting reads is abandoned only when its term has ended, or when the leader
/// that it asked is unknown, has been replaced or has declined.
///
/// Thread-safe. Callbacks run on the thread that completes the round (a channel's event loop or the
/// apply thread) and must not block.
public final class ReadIndex {
    private static final Logger LOG = LoggerFactory.getLogger(ReadIndex.class);

    /// How long reads that arrive during a round wait for it to end, before the next round starts
    /// concurrently. The wait doubles with each round in flight. This is also the retry interval
    /// for voters that did not confirm the term.
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int DOUBLINGS_MAX = 5;

    /// The duration from which a round counts as slow. etcd repeats its request after this time.
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /// The delay beyond the round trip after which a round also asks the voters that it did not need at first.
    static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// The maximum number of reads that may wait for the next round.
    private static final int WAITING_MAX = 100_000;

    private final LeadershipView raft;
    private final Members members;
    private final ApplyWait applyWait;
    private final ApplyStall stall;
    private final Pauses pauses;
    private final Consumer<String> diverged;

    // All guarded by this.
    private final RoundTiming timing;
    private List<WaitingRead> waiting = new ArrayList<>();
    private final ArrayDeque<ReadRound> underWay = new ArrayDeque<>();

    /// Whether a follower wants an exact index from the next round.
    private boolean exactWanted;

    private boolean alarmSet;
    private boolean stopped;

    /// @param diverged receives the evidence if a confirmed leader lacks an entry that this node has committed. No read is
    ///     served then
    public ReadIndex(
            LeadershipView raft,
            PeerSender peers,
            Distances distances,
            ApplyWait applyWait,
            Pauses pauses,
            Consumer<String> diverged) {
        this.diverged = diverged;
        this.raft = raft;
        this.members = new Members(raft, peers, distances, pauses);
        this.timing = new RoundTiming(distances);
        this.stall = new ApplyStall(applyWait, this::join);
        this.applyWait = applyWait;
        this.pauses = pauses;
    }

    /// Runs `ready` when every write that was acknowledged before this call is visible on this
    /// node. Calls `failed` if that cannot be proven by `deadlineNanos`, a System.nanoTime value.
    public void await(long deadlineNanos, Runnable ready, Consumer<ProposalFailure> failed) {
        join(
                new WaitingRead(
                        deadlineNanos,
                        false,
                        index -> applyWait.await(index, deadlineNanos, ready, failed),
                        failed));
    }

    /// Waits like [#await], for a read that [#giveBack] may end.
    public void awaitRepeatable(
            long deadlineNanos, Runnable ready, Consumer<ProposalFailure> failed) {
        await(deadlineNanos, ready, (RepeatableRead) failed::accept);
    }

    /// Fails the reads of [#awaitRepeatable] with [ProposalFailure#FENCED], so that another member can
    /// serve them.
    public void giveBack() {
        Predicate<WaitingRead> repeatable = waiter -> waiter.failed() instanceof RepeatableRead;
        List<WaitingRead> returned = new ArrayList<>();
        synchronized (this) {
            underWay.forEach(round -> returned.addAll(round.removeIf(repeatable)));
            waiting.stream().filter(repeatable).forEach(returned::add);
            waiting.removeIf(repeatable);
        }
        returned.forEach(waiter -> waiter.failed().accept(ProposalFailure.FENCED));
        applyWait.giveBack();
    }

    /// Responds to a follower's request. The response is immediate if this node leads in the follower's term, and forms a
    /// majority with the follower and its witnesses. Otherwise it follows a round.
    public void respond(
            ReadIndexRequest request, long deadlineNanos, Consumer<ReadIndexReply> callback) {
        ReadIndexReply direct = directResponse(request);
        if (direct != null) {
            callback.accept(direct);
            return;
        }
        synchronized (this) {
            exactWanted |= request.getExact();
        }
        confirmLeadership(
                deadlineNanos,
                index ->
                        callback.accept(
                                ReadIndexReply.newBuilder()
                                        .setConfirmed(index.isPresent())
                                        .setIndex(index.orElse(0))
                                        .build()));
    }

    private @Nullable ReadIndexReply directResponse(ReadIndexRequest request) {
        long term = request.getTerm();
        if (raft.term() != term || !raft.isReadyLeader()) {
            return null;
        }
        CoveringIndex covering = CoveringIndex.of(raft, term);
        long index = covering.given(Map.of());
        Voters voters = raft.voters();
        List<String> confirming = new ArrayList<>(List.of(raft.raftId(), request.getRaftId()));
        boolean conditional = !voters.isMajority(confirming);
        confirming.addAll(request.getWitnessesList());
        if (raft.term() != term
                || !voters.isMajority(confirming)
                || (request.getExact() && index > covering.committed())) {
            return null;
        }
        return ReadIndexReply.newBuilder()
                .setConfirmed(true)
                .setIndex(index)
                .setConditional(conditional)
                .build();
    }

    /// Confirms this node's own leadership by a round. The callback
    /// receives the read index, or empty if leadership was not confirmed.
    public void confirmLeadership(long deadlineNanos, Consumer<OptionalLong> callback) {
        join(
                new WaitingRead(
                        deadlineNanos,
                        true,
                        index -> callback.accept(OptionalLong.of(index)),
                        failure -> callback.accept(OptionalLong.empty())));
    }

    /// Queues a read, and starts a round if one is due.
    private void join(WaitingRead waiter) {
        ProposalFailure refused = null;
        ReadRound round = null;
        synchronized (this) {
            if (stopped) {
                refused = ProposalFailure.STOPPED;
            } else if (waiting.size() >= WAITING_MAX) {
                refused = ProposalFailure.TOO_MANY_REQUESTS;
            } else {
                waiting.add(waiter);
                round = nextRound();
            }
        }
        if (refused != null) {
            waiter.failed().accept(refused);
        } else if (round != null) {
            begin(round);
        }
    }

    /// Creates a round for the waiting reads, unless it is better to wait. The caller holds the lock.
    private @Nullable ReadRound nextRound() {
        if (waiting.isEmpty() || stopped) {
            return null;
        }
        long pause = timing.nanosToWait(waiting.size(), underWay, pauses.nanos());
        if (pause == 0) {
            return takeRound();
        }
        if (!alarmSet && pause != Overlap.NEVER) {
            alarmSet = true;
            pauses.later(pause, this::pauseOver);
        }
        return null;
    }

    /// Moves the waiting reads into a fresh round. The caller holds the lock.
    private ReadRound takeRound() {
        timing.began(waiting.size());
        boolean exact = exactWanted || stall.isStalled();
        ReadRound round = new ReadRound(waiting, pauses.nanos(), exact, this::finish);
        exactWanted = false;
        waiting = new ArrayList<>();
        underWay.addLast(round);
        return round;
    }

    private void pauseOver() {
        ReadRound round;
        synchronized (this) {
            alarmSet = false;
            round = nextRound();
        }
        if (round != null) {
            begin(round);
        }
    }

    private void begin(ReadRound round) {
        long term = raft.term();
        if (raft.isReadyLeader() && raft.term() == term) {
            begin(round, new LeaderInquiry(members, round, term));
            return;
        }
        List<WaitingRead> refused;
        synchronized (this) {
            refused = round.done ? List.of() : round.removeIf(WaitingRead::leaderOnly);
        }
        for (WaitingRead waiter : refused) {
            waiter.failed().accept(ProposalFailure.LEADER_LOST);
        }
        String leader = raft.leader();
        if (leader == null || leader.equals(raft.raftId())) {
            // There is no leader to ask. tick() will start another round.
            return;
        }
        begin(round, new FollowerInquiry(members, round, leader, diverged));
    }

    private static void begin(ReadRound round, Inquiry inquiry) {
        round.inquiry = inquiry;
        inquiry.begin();
    }

    private void finish(ReadRound round, long index) {
        ReadRound next;
        synchronized (this) {
            if (round.done) {
                return;
            }
            long now = pauses.nanos();
            end(round, now);
            timing.confirmed(round, now);
            next = nextRound();
        }
        try {
            if (next != null) {
                // Start the next round first, so that it is in flight while these reads are served.
                begin(next);
            }
        } finally {
            for (WaitingRead waiter : round.waiters) {
                waiter.confirmed().accept(index);
            }
        }
    }

    /// Ends a round, so that further responses to it are ignored. The caller holds the lock.
    private void end(ReadRound round, long nowNanos) {
        if (nowNanos - round.beganNanos > SLOW_NANOS) {
            Count.SLOW_READ_INDEXES.increment();
        }
        round.done = true;
        underWay.remove(round);
    }

    /// Asks further voters, starts rounds that slow rounds would delay, and fails reads whose
    /// deadline has passed. Called every few milliseconds while it returns true, and less often
    /// otherwise.
    ///
    /// @return whether a round is in flight
    public boolean tick(long nowNanos) {
        stall.tick(nowNanos);
        List<WaitingRead> late = new ArrayList<>();
        List<ReadRound> slow;
        ReadRound next;
        synchronized (this) {
            if (underWay.isEmpty()) {
                return false;
            }
            giveUp(nowNanos, late);
            slow = List.copyOf(underWay);
            next = !waiting.isEmpty() && isNextDue(nowNanos) ? takeRound() : nextRound();
        }
        for (WaitingRead waiter : late) {
            // As in etcd, a read that times out also counts as slow.
            Count.SLOW_READ_INDEXES.increment();
            Count.FAILED_READ_INDEXES.increment();
            waiter.failed().accept(ProposalFailure.TIMED_OUT);
        }
        for (ReadRound round : slow) {
            round.tick(nowNanos);
        }
        if (next != null) {
            LOG.debug("read index: a round begins beside {} slow ones", slow.size());
            begin(next);
        }
        return true;
    }

    /// Returns whether the waiting reads should stop waiting for the rounds in flight. The caller
    /// holds the lock.
    private boolean isNextDue(long nowNanos) {
        ReadRound latest = underWay.peekLast();
        return latest == null
                || nowNanos - latest.beganNanos
                        >= PATIENCE_NANOS << Math.min(underWay.size() - 1, DOUBLINGS_MAX);
    }

    /// Ends the rounds that can no longer succeed, and queues their reads for the next round. Moves
    /// reads whose deadline has passed into `late`. The caller holds the lock.
    private void giveUp(long nowNanos, List<WaitingRead> late) {
        List<ReadRound> slow =
                underWay.stream()
                        .filter(round -> nowNanos - round.beganNanos >= PATIENCE_NANOS)
                        .toList();
        if (slow.isEmpty()) {
            return;
        }
        List<WaitingRead> again = new ArrayList<>();
        for (ReadRound round : slow) {
            late.addAll(round.removeIf(waiter -> waiter.isLate(nowNanos)));
            if (round.waiters.isEmpty() || round.isOver()) {
                end(round, nowNanos);
                again.addAll(round.waiters);
            }
        }
        for (WaitingRead waiter : waiting) {
            (waiter.isLate(nowNanos) ? late : again).add(waiter);
        }
        waiting = again;
    }

    public void stop() {
        List<WaitingRead> left = new ArrayList<>();
        synchronized (this) {
            stopped = true;
            for (ReadRound round : underWay) {
                round.done = true;
                left.addAll(round.waiters);
            }
            underWay.clear();
            left.addAll(waiting);
            waiting = new ArrayList<>();
        }
        for (WaitingRead waiter : left) {
            waiter.failed().accept(ProposalFailure.STOPPED);
        }
    }

    /// Blocks until a condition on this node's applied state holds, and returns false if the deadline comes first.
    /// The apply thread tests the condition after each log entry, so it must be quick and must not throw.
    /// No read index is involved.
    public boolean awaitState(BooleanSupplier condition, long deadlineNanos)
            throws InterruptedException {
        return applyWait.awaitState(condition, deadlineNanos);
    }
}
