package io.lattice.raft.write;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import io.lattice.statemachine.apply.LogPosition;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The leader's half of a [Proposer]: makes log entries of what this node's clients want and of what other nodes forward, one at a
/// time, and tells the other nodes what became of theirs.
///
/// What other nodes forward is appended in the order in which it was sent, or not at all ([ForwardOrder]).
///
/// The proposer's lock guards it. Callers hold that lock; only [#committed] and what the division calls back take it themselves, and what is
/// returned to be run is run without it.
final class EntryProposer {
    private static final Logger LOG = LoggerFactory.getLogger(EntryProposer.class);

    private final ReentrantLock lock;
    private final Submitter submitter;
    private final LeadershipView raft;
    private final LocalDivision division;
    private final CommitNotifier notifier;
    private final PendingProposals proposals;
    private final BatchTiming timing;

    private final ForwardedQueue forwarded = new ForwardedQueue();
    private final ForwardOrder order = new ForwardOrder();
    private final LeakedPermits refusals = new LeakedPermits();
    private @Nullable EntryInFlight inFlight;

    /// The other nodes' proposals that waited when this node's commands were last in an entry. It is its turn again once these are gone:
    /// else large ones of others would keep its own clients, and the ticks of leases, waiting for ever.
    private long passedBy;

    /// @param lock the proposer's, which guards the submitter, the proposals and the timing too
    EntryProposer(
            ReentrantLock lock,
            Submitter submitter,
            LeadershipView raft,
            LocalDivision division,
            CommitNotifier notifier,
            PendingProposals proposals,
            BatchTiming timing) {
        this.lock = lock;
        this.submitter = submitter;
        this.raft = raft;
        this.division = division;
        this.notifier = notifier;
        this.proposals = proposals;
        this.timing = timing;
    }

    boolean isInFlight() {
        return inFlight != null;
    }

    /// Whether commands of this node's clients are in the entry under way.
    boolean hasOwnInFlight() {
        return inFlight != null && inFlight.own() != null;
    }

    /// How many commands of other nodes wait.
    int forwardedCommands() {
        return forwarded.commands();
    }

    /// Whether some of them shouldn't wait for more.
    boolean isHurried() {
        return forwarded.isHurried();
    }

    /// Queues another node's proposal if this node leads in the term in which it was sent, and no later one of that process has been taken.
    ///
    /// @param callback runs once if it was queued
    /// @return whether it was
    boolean add(ForwardRequest request, Consumer<ForwardReply> callback) {
        boolean accepted =
                !forwarded.isFull()
                        && raft.isReadyLeader()
                        && raft.term() == request.getTerm()
                        && order.take(request.getTerm(), request.getProposal());
        if (accepted) {
            forwarded.add(
                    new Forwarded(
                            request.getProposal(),
                            request.getTerm(),
                            request.getRaftId(),
                            Math.clamp(
                                    request.getEarlyCommands(),
                                    0,
                                    request.getProposal().getCommandsCount()),
                            !request.getMayWait(),
                            callback));
        }
        return accepted;
    }

    /// Removes what was forwarded in earlier terms than `term`.
    ///
    /// @return refuses it; null if there was none
    @Nullable Runnable refuseBefore(long term) {
        List<Forwarded> refused = forwarded.removeBefore(term);
        return refused.isEmpty() ? null : () -> answer(refused, false);
    }

    /// Makes the next entry of what waits, which must be something, while none is under way.
    ///
    /// @param term in which this node leads
    /// @return submits it
    Runnable take(long term) {
        EntryInFlight entry =
                EntryInFlight.take(forwarded, proposals, term, forwarded.hasPassed(passedBy));
        if (entry.own() != null) {
            passedBy = forwarded.mark();
        }
        timing.entryBegan(entry);
        inFlight = entry;
        return () -> division.submit(entry.message(), (cause, full) -> failed(entry, cause, full));
    }

    private void failed(EntryInFlight entry, Throwable cause, boolean full) {
        boolean undecided = !entry.message().withdraw();
        LOG.debug("an entry was not accepted, undecided {}", undecided, cause);
        List<Forwarded> unanswered = List.of();
        lock.lock();
        try {
            if (inFlight != null && inFlight.message() == entry.message()) {
                inFlight = null;
                unanswered = entry.takeForwarded();
            }
            if (undecided) {
                refusals.taken();
            } else {
                refusals.notAppended(full, System.nanoTime());
            }
            PendingProposal own = entry.own();
            if (own != null && proposals.isRegistered(own)) {
                if (undecided) {
                    own.becomeUndecided(entry.message().appendTerm());
                } else {
                    proposals.putBack(own);
                }
            }
            timing.retryLater(System.nanoTime());
            submitter.wake();
        } finally {
            lock.unlock();
        }
        answer(unanswered, undecided);
    }

    private static void answer(List<Forwarded> failed, boolean undecided) {
        ForwardReply.Result result =
                undecided ? ForwardReply.Result.UNDECIDED : ForwardReply.Result.NOT_APPENDED;
        failed.forEach(f -> f.answer(result));
    }

    /// An entry is about to be applied here. On the applying thread, without the lock.
    void committed(LogPosition position, CommandBatch batch) {
        long index = position.index();
        List<Forwarded> told = List.of();
        long pauseNanos;
        lock.lock();
        try {
            pauseNanos = timing.nanosForOthers();
            EntryInFlight entry = inFlight;
            if (entry != null && entry.isFirstOf(batch)) {
                told = entry.takeForwarded(f -> notifier.leaveToAnswer(f.from(), index));
            }
        } finally {
            lock.unlock();
        }
        for (Forwarded f : told) {
            f.answerCommitted(position, pauseNanos);
        }
        if (raft.isReadyLeader()) {
            notifier.announce(position);
        }
    }

    /// An entry was applied here.
    ///
    /// @return other nodes' proposals that are to be answered now: those in it that weren't when it was committed
    List<Forwarded> applied(CommandBatch batch) {
        EntryInFlight entry = inFlight;
        if (entry == null || !entry.isFirstOf(batch)) {
            return List.of();
        }
        inFlight = null;
        refusals.taken();
        timing.entryEnded(System.nanoTime());
        return entry.takeForwarded();
    }

    /// Gives up an entry that has been under way for so long: nothing else may wait for it for ever.
    ///
    /// @return tells the other nodes; null if there is no such entry
    @Nullable Runnable giveUp(long nowNanos, long nanosMax) {
        EntryInFlight entry = inFlight;
        if (entry == null || nowNanos - entry.beganNanos() < nanosMax) {
            return null;
        }
        inFlight = null;
        List<Forwarded> unanswered = entry.takeForwarded();
        boolean undecided = !entry.message().withdraw();
        PendingProposal own = entry.own();
        // If it isn't appended, its callers' time is up.
        if (own != null && undecided) {
            own.becomeUndecided(entry.message().appendTerm());
        }
        return () -> answer(unanswered, undecided);
    }

    /// For how long every entry has been refused for want of room, nanoseconds; 0 if they are taken.
    long refusedNanos(long nowNanos) {
        return refusals.nanos(nowNanos);
    }
}
