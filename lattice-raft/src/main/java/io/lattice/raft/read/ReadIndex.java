package io.lattice.raft.read;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.BatchPacer;
import io.lattice.raft.write.LeadershipView;
import io.lattice.raft.write.Pauses;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Voters;
import io.lattice.statemachine.metrics.Count;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes reads linearizable with Raft's read index protocol. It finds the log index that a read
/// must see, and proves that this was the latest commit index at some instant after the read
/// arrived. Ratis' own linearizable read is not used, because it can respond without contacting any
/// other node.
///
/// Reads are batched into rounds. A round takes all waiting reads, and later reads wait for the
/// next round. The next round starts when the current one has ended and [BatchPacer] considers it
/// worth its cost. If the current round is slow, the next one starts concurrently. On the leader, a
/// round does the following:
///
/// 1. It records the term t, checks that this node is the leader and ready, and checks that the
///    term is still t.
/// 2. It records the commit index c.
/// 3. It asks other voters for their terms, and waits until a majority, including this node, has
///    responded with t. It first asks only as many voters as it needs, preferring those that
///    responded in the last round. It asks the rest only if these do not respond soon.
///
/// This is safe for the following reason. A leader of a later term that was elected before the
/// round began would have a majority at its term, because a node raises its stored term before it
/// votes. That majority would overlap with the one that responded with t. So no such leader exists,
/// and c covers every write acknowledged before the round. Responses with lower terms do not count,
/// because a node reports term 0 while it starts.
///
/// On a follower, a round asks the leader for such an index. In both cases, the reads run once that
/// index is applied on this node.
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

    /// The longest time for which reads wait for further reads to share their round.
    private static final long COMPANY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(8);

    /// The duration from which a round counts as slow. etcd repeats its request after this time.
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /// The delay after which a round also asks the voters that it did not need at first.
    static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// The maximum number of reads that may wait for the next round.
    private static final int WAITING_MAX = 100_000;

    private final LeadershipView raft;
    private final PeerSender peers;
    private final ApplyWait applyWait;
    private final Pauses pauses;
    private final Consumer<String> diverged;

    /// The voter that most recently completed a quorum. It is asked first.
    private volatile String quickest = "";

    // All guarded by this.
    private final BatchPacer pacer = new BatchPacer(COMPANY_NANOS_MAX);
    private List<WaitingRead> waiting = new ArrayList<>();
    private final ArrayDeque<ReadRound> underWay = new ArrayDeque<>();
    private boolean alarmSet;
    private boolean stopped;

    /// @param diverged receives the evidence if a confirmed leader lacks an entry that this node has committed. No read is
    ///     served then
    public ReadIndex(
            LeadershipView raft,
            PeerSender peers,
            ApplyWait applyWait,
            Pauses pauses,
            Consumer<String> diverged) {
        this.diverged = diverged;
        this.raft = raft;
        this.peers = peers;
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

    /// Confirms this node's own leadership, for example for a follower's read. The callback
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
                if (underWay.isEmpty()) {
                    round = nextRound();
                }
            }
        }
        if (refused != null) {
            waiter.failed().accept(refused);
        } else if (round != null) {
            begin(round);
        }
    }

    /// Creates a round for the waiting reads, unless it is better to wait for more reads. No round
    /// may be in flight. The caller holds the lock.
    private @Nullable ReadRound nextRound() {
        if (waiting.isEmpty() || stopped) {
            return null;
        }
        long pause = pacer.nanosToWait(waiting.size(), pauses.nanos());
        if (pause == 0) {
            return takeRound();
        }
        if (!alarmSet) {
            alarmSet = true;
            pauses.later(pause, this::pauseOver);
        }
        return null;
    }

    /// Moves the waiting reads into a fresh round. The caller holds the lock.
    private ReadRound takeRound() {
        pacer.began(waiting.size());
        ReadRound round = new ReadRound(waiting, pauses.nanos());
        waiting = new ArrayList<>();
        underWay.addLast(round);
        return round;
    }

    private void pauseOver() {
        ReadRound round;
        synchronized (this) {
            alarmSet = false;
            round = underWay.isEmpty() ? nextRound() : null;
        }
        if (round != null) {
            begin(round);
        }
    }

    private void begin(ReadRound round) {
        long term = raft.term();
        if (raft.isReadyLeader() && raft.term() == term) {
            askVoters(round, term);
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
        round.leader = leader;
        round.known = raft.committedIndex();
        peers.send(
                leader,
                PeerRequest.newBuilder().setReadIndex(ReadIndexRequest.getDefaultInstance()),
                reply -> onReadIndex(round, reply));
    }

    private void onReadIndex(ReadRound round, @Nullable PeerReply reply) {
        if (reply == null || !reply.getReadIndex().getConfirmed()) {
            round.leader = null;
        } else if (reply.getReadIndex().getIndex() < round.known) {
            diverged.accept(
                    "the leader has committed up to entry %d, and this node up to entry %d"
                            .formatted(reply.getReadIndex().getIndex(), round.known));
        } else {
            finish(round, reply.getReadIndex().getIndex());
        }
    }

    private void askVoters(ReadRound round, long term) {
        long committed = raft.committedIndex();
        Voters voters = raft.voters();
        round.committed = committed;
        round.voters = voters;
        round.term = term;
        if (round.confirm(raft.raftId())) {
            finishLeading(round);
            return;
        }
        ask(round, round.enoughOf(raft.raftId(), quickest));
    }

    private void ask(ReadRound round, List<String> voters) {
        for (String voter : voters) {
            peers.send(
                    voter,
                    PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setRaftId(voter)),
                    reply -> onTerm(round, voter, reply));
        }
    }

    private void onTerm(ReadRound round, String voter, @Nullable PeerReply reply) {
        if (round.done) {
            return;
        }
        if (reply == null || reply.getTerm().getTerm() != round.term) {
            // If the voter has a higher term, this node will soon adopt it, which ends the round.
            round.refuse(voter);
            ask(round, round.rest());
        } else if (round.confirm(voter)) {
            quickest = voter;
            finishLeading(round);
        }
    }

    private void finishLeading(ReadRound round) {
        if (raft.term() == round.term) {
            finish(round, round.committed);
        }
    }

    private void finish(ReadRound round, long index) {
        ReadRound next;
        synchronized (this) {
            if (round.done) {
                return;
            }
            long now = pauses.nanos();
            end(round, now);
            pacer.ended(now);
            next = underWay.isEmpty() ? nextRound() : null;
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
        List<WaitingRead> late = new ArrayList<>();
        List<ReadRound> slow;
        ReadRound next;
        synchronized (this) {
            if (underWay.isEmpty()) {
                return false;
            }
            giveUp(nowNanos, late);
            slow = List.copyOf(underWay);
            next = !waiting.isEmpty() && isNextDue(nowNanos) ? takeRound() : null;
        }
        for (WaitingRead waiter : late) {
            // As in etcd, a read that times out also counts as slow.
            Count.SLOW_READ_INDEXES.increment();
            Count.FAILED_READ_INDEXES.increment();
            waiter.failed().accept(ProposalFailure.TIMED_OUT);
        }
        for (ReadRound round : slow) {
            ask(round, round.due(nowNanos));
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
            if (round.waiters.isEmpty() || isOver(round)) {
                end(round, nowNanos);
                again.addAll(round.waiters);
            }
        }
        for (WaitingRead waiter : waiting) {
            (waiter.isLate(nowNanos) ? late : again).add(waiter);
        }
        waiting = again;
    }

    /// Returns whether a round can no longer succeed: its term has ended, the leader has changed,
    /// no leader was asked, or the leader has declined.
    private boolean isOver(ReadRound round) {
        long term = round.term;
        if (term != 0) {
            return raft.term() != term;
        }
        String asked = round.leader;
        String leader = raft.leader();
        return asked == null || (leader != null && !leader.equals(asked));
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
