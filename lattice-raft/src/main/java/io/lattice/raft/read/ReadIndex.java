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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes reads linearizable: finds the log index that a read has to see, and proves that it was the newest one at
/// some instant after the read arrived. Ratis' own linearizable read isn't used, since it can answer without asking
/// anybody.
///
/// A round takes all reads that wait; those that arrive later wait for the next round, which begins when this one has
/// ended and [BatchPacer] says that it is worth its cost, or beside it if it is slow. On the leader a round
///
///  1. notes its term t, checks that it is the leader and ready, and that its term is still t;
///  2. notes its commit index c;
///  3. asks other voters for their terms, and waits until a majority, itself included, has answered t. It asks no more
///     than it needs, those that answered the last round first, and the rest only if these don't answer soon.
///
/// A leader of a later term that was elected before the round began has a majority at its term, which intersects
/// with the one that answered t, and a node raises its stored term before it votes: so there is none, and c covers
/// every write acknowledged before the round. Lower terms don't count, since a node's term reads 0 while it starts.
/// On a follower a round asks the leader for such an index. Either way the reads run once it is applied here.
///
/// None of this depends on how long an answer takes, so a round has no time limit: however far apart the nodes are, an answer
/// serves the reads that were in the round that asked, and no later ones. A round is given up only when its term is over, or the
/// leader that it asked.
///
/// Thread-safe. Callbacks run on the thread that completes the round (a channel's event loop, or the one that
/// applies) and must not block.
public final class ReadIndex {
    private static final Logger LOG = LoggerFactory.getLogger(ReadIndex.class);

    /// Reads that arrive during a round wait for its end, but only so long: then the next one begins beside it. The wait doubles
    /// with each round that is under way. Whoever was asked and didn't confirm is asked again after as long.
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int DOUBLINGS_MAX = 5;

    /// After this, voters that a round didn't need at first are asked as well.
    static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// Rounds that may be under way when one begins only because it must not wait.
    private static final int BESIDE_MAX = 4;

    /// Reads that may wait at once.
    private static final int WAITING_MAX = 100_000;

    private final LeadershipView raft;
    private final PeerSender peers;
    private final ApplyWait applyWait;
    private final Pauses pauses;
    private final CommitHistory history = new CommitHistory();
    private final StartCorrection correction;

    /// The voter that answered last, to be asked first.
    private volatile String quickest = "";

    // All guarded by this.
    private final BatchPacer pacer = new BatchPacer();
    private List<WaitingRead> waiting = new ArrayList<>();
    private final ArrayDeque<ReadRound> underWay = new ArrayDeque<>();
    private boolean alarmSet;
    private boolean stopped;

    public ReadIndex(LeadershipView raft, PeerSender peers, ApplyWait applyWait, Pauses pauses) {
        this.raft = raft;
        this.peers = peers;
        this.applyWait = applyWait;
        this.pauses = pauses;
        this.correction = new StartCorrection(raft, peers, pauses);
    }

    /// Runs `ready` when everything that was acknowledged before this call is visible here, or `failed` if that
    /// can't be shown by `deadlineNanos` (of System.nanoTime).
    public void await(long deadlineNanos, Runnable ready, Consumer<ProposalFailure> failed) {
        join(
                new WaitingRead(
                        deadlineNanos,
                        false,
                        null,
                        index -> applyWait.await(index, deadlineNanos, ready, failed),
                        failed),
                false);
    }

    /// As [#await], for what begins with this call and is to miss nothing that comes after it: tells an index that covers what was
    /// acknowledged before, and as little else as can be. A leader takes its commit index at once; a follower asks for one without
    /// waiting for the end of another round, unless several are under way, and then corrects it ([StartCorrection]).
    ///
    /// @param arrivalNanos a time by which the client's request had arrived
    /// @param ready is given the index once it is applied here
    public void awaitMoment(
            long arrivalNanos,
            long deadlineNanos,
            LongConsumer ready,
            Consumer<ProposalFailure> failed) {
        WaitingRead.Committed now = committedAt(arrivalNanos);
        LongConsumer start =
                index -> applyWait.await(index, deadlineNanos, () -> ready.accept(index), failed);
        join(
                new WaitingRead(
                        deadlineNanos,
                        false,
                        now,
                        now == null ? correction.onArrival(arrivalNanos, start) : start,
                        failed),
                now == null);
    }

    /// Records the commit index if this node leads. Call it just before the index may advance.
    public void recordCommitIndex() {
        long nanos = pauses.nanos();
        WaitingRead.Committed now = committed();
        if (now != null) {
            history.add(nanos, now);
        }
    }

    /// What this node knows to be committed as the leader; null if it isn't. Counts if a round that begins later confirms the term:
    /// nobody else has acknowledged anything until then.
    private WaitingRead.@Nullable Committed committed() {
        long term = raft.term();
        return raft.isReadyLeader() && raft.term() == term
                ? new WaitingRead.Committed(term, raft.committedIndex())
                : null;
    }

    /// As [#committed()], for a moment ago.
    private WaitingRead.@Nullable Committed committedAt(long nanos) {
        WaitingRead.Committed now = committed();
        WaitingRead.Committed earlier = now == null ? null : history.firstSince(nanos);
        return earlier == null ? now : earlier;
    }

    /// For a follower that asks: an index by this node's own leadership, or empty.
    public void confirmLeadership(long deadlineNanos, Consumer<OptionalLong> callback) {
        confirmLeadership(0, deadlineNanos, callback);
    }

    /// As [#confirmLeadership(long, Consumer)], for an index that may omit the most recent writes.
    ///
    /// @param ageNanos the index covers the writes that were acknowledged this long ago
    public void confirmLeadership(
            long ageNanos, long deadlineNanos, Consumer<OptionalLong> callback) {

        join(
                new WaitingRead(
                        deadlineNanos,
                        true,
                        ageNanos > 0 ? committedAt(pauses.nanos() - ageNanos) : committed(),
                        index -> callback.accept(OptionalLong.of(index)),
                        failure -> callback.accept(OptionalLong.empty())),
                false);
    }

    /// @param hurried whether a round should begin now, even beside others
    private void join(WaitingRead waiter, boolean hurried) {
        ProposalFailure refused = null;
        ReadRound round = null;
        synchronized (this) {
            if (stopped) {
                refused = ProposalFailure.STOPPED;
            } else if (waiting.size() >= WAITING_MAX) {
                refused = ProposalFailure.TOO_MANY_REQUESTS;
            } else {
                waiting.add(waiter);
                if (hurried && underWay.size() < BESIDE_MAX) {
                    round = takeRound();
                } else if (underWay.isEmpty()) {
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

    /// Begins a round for what waits, unless more should come first. None is under way. Caller holds the lock.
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

    /// Takes what waits into a round of its own. Caller holds the lock.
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
            // Nobody to ask: tick() begins another round.
            return;
        }
        round.leader = leader;
        peers.send(
                leader,
                PeerRequest.newBuilder().setReadIndex(ReadIndexRequest.getDefaultInstance()),
                reply -> onReadIndex(round, reply));
    }

    private void onReadIndex(ReadRound round, @Nullable PeerReply reply) {
        if (reply != null && reply.getReadIndex().getConfirmed()) {
            finish(round, reply.getReadIndex().getIndex());
        } else {
            round.leader = null;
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
            // A higher term will soon be this node's too, and the round over.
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
            end(round);
            pacer.ended(pauses.nanos());
            next = underWay.isEmpty() ? nextRound() : null;
        }
        try {
            if (next != null) {
                // First, so that it is under way while these are served.
                begin(next);
            }
        } finally {
            for (WaitingRead waiter : round.waiters) {
                waiter.confirm(round.term, index);
            }
        }
    }

    /// Its answers count no more. Caller holds the lock.
    private void end(ReadRound round) {
        round.done = true;
        underWay.remove(round);
    }

    /// Called every few milliseconds while it says so, else now and then: asks further voters, begins rounds that slow ones would
    /// hold up, and fails reads whose time is up.
    ///
    /// @return whether a round is under way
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

    /// Whether what waits shouldn't wait for the rounds under way. Caller holds the lock.
    private boolean isNextDue(long nowNanos) {
        ReadRound latest = underWay.peekLast();
        return latest == null
                || nowNanos - latest.beganNanos
                        >= PATIENCE_NANOS << Math.min(underWay.size() - 1, DOUBLINGS_MAX);
    }

    /// Ends rounds that can't succeed any more, whose reads then wait for the next one, and takes out reads whose time is up. Caller
    /// holds the lock.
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
                end(round);
                again.addAll(round.waiters);
            }
        }
        for (WaitingRead waiter : waiting) {
            (waiter.isLate(nowNanos) ? late : again).add(waiter);
        }
        waiting = again;
    }

    /// Whether its term is over, or there is another leader than the one that was asked, or none was, or it has declined.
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
}
