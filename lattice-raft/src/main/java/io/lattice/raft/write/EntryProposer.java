package io.lattice.raft.write;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import io.lattice.statemachine.apply.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements the leader's half of a [Proposer]. It combines the commands of this node's clients
/// and the proposals (batches of commands) forwarded by followers into log entries. [BatchTiming]
/// decides how many entries are in flight. It reports to each follower whether its
/// proposal was committed.
///
/// While entries are kept short ([Backlogs]), the commands of light clients do not wait for the entry in flight, and go in
/// entries of their own. They are then replicated while that entry is, and applied right after it.
///
/// Forwarded proposals are accepted in the order in which they were sent, or not at all
/// ([ForwardOrder]).
///
/// Guarded by the proposer's lock, which callers must hold. Only [#committed] and the callback from
/// the local Ratis division (this node's instance of the group) acquire the lock themselves.
/// Returned tasks must be run without the lock.
final class EntryProposer {
    private static final Logger LOG = LoggerFactory.getLogger(EntryProposer.class);

    private static final int LIGHT_ENTRIES_MAX = 4;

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

    /// The oldest entry comes first.
    private final List<EntryInFlight> inFlight = new ArrayList<>();

    /// Marks the forwarded proposals that were queued when this node's own commands last
    /// had priority in an entry. Once those have left the queue, this node's commands get priority
    /// again. Otherwise, large proposals from other nodes could starve this node's clients and the
    /// lease ticks.
    private long passedBy;

    /// Creates the leader's half of a proposer.
    ///
    /// @param lock the proposer's lock, which also guards the submitter, the proposals and the
    ///     timing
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
        return !inFlight.isEmpty();
    }

    /// Returns how long the entries in flight delay the next one, or [Overlap#NEVER].
    long nanosUntilRoom(long nowNanos) {
        if (inFlight.isEmpty()) {
            return 0;
        }
        long spacing = spacing(nowNanos);
        if (spacing == Overlap.NEVER) {
            return Overlap.NEVER;
        }
        EntryInFlight newest = inFlight.getLast();
        // Another thread may still be submitting that entry, and the next must not overtake it.
        return newest.message().appendTerm() < 0
                ? Math.max(spacing, Overlap.SENDING_NANOS)
                : Overlap.nanosToWait(spacing, newest.beganNanos(), nowNanos);
    }

    private long spacing(long nowNanos) {
        if (inFlight(Clients.ALL) == 0 || isLightDue(nowNanos)) {
            return 0;
        }
        long spacing =
                timing.entrySpacing(inFlight.size(), nowNanos - inFlight.getFirst().beganNanos());
        long bytes = inFlight.stream().mapToLong(EntryInFlight::bytes).sum();
        return Overlap.hasRoom(spacing, inFlight.size(), bytes) ? spacing : Overlap.NEVER;
    }

    private boolean isLightDue(long nowNanos) {
        CommandQueue waiting = proposals.waiting();
        return waiting.backlogs().keepsEntriesShort(nowNanos)
                && inFlight(Clients.ALL) > 0
                && inFlight(Clients.LIGHT) < LIGHT_ENTRIES_MAX
                && EntryInFlight.hasLight(forwarded, waiting, nowNanos);
    }

    private int inFlight(Clients clients) {
        int count = 0;
        for (EntryInFlight entry : inFlight) {
            count += entry.clients() == clients ? 1 : 0;
        }
        return count;
    }

    private @Nullable EntryInFlight entryOf(CommandBatch batch) {
        for (EntryInFlight entry : inFlight) {
            if (entry.is(batch)) {
                return entry;
            }
        }
        return null;
    }

    /// Stops tracking an entry, and returns whether it was still in flight.
    private boolean remove(EntryInFlight ended) {
        return inFlight.removeIf(entry -> entry.message() == ended.message());
    }

    /// Returns the number of queued commands from other nodes.
    int forwardedCommands() {
        return forwarded.commands();
    }

    /// Queues another node's proposal. It is accepted only if the queue has space, this node leads
    /// in the term in which it was sent, and no later proposal of the same process has been
    /// accepted.
    ///
    /// @param callback runs once if the proposal was queued
    /// @return whether the proposal was queued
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
                            callback));
        }
        return accepted;
    }

    /// Removes the proposals that were forwarded in terms before `term`.
    ///
    /// @return a task that sends their refusals; null if there were none
    @Nullable Runnable refuseBefore(long term) {
        List<Forwarded> refused = forwarded.removeBefore(term);
        return refused.isEmpty() ? null : () -> answer(refused, false);
    }

    /// Builds the next entry from the queued work. Work must be queued, and [#nanosUntilRoom] must
    /// be 0.
    ///
    /// @param term the term in which this node leads
    /// @param second the time for the entry, or 0
    /// @return a task that submits the entry
    Runnable take(long term, long second, EntryPrelude prelude) {
        long now = System.nanoTime();
        Clients clients = isLightDue(now) ? Clients.LIGHT : Clients.ALL;
        boolean ownFirst = clients == Clients.ALL && forwarded.hasPassed(passedBy);
        EntryInFlight entry =
                EntryInFlight.take(
                        forwarded, proposals, term, second, prelude, ownFirst, clients, now);
        if (ownFirst && entry.own() != null) {
            passedBy = forwarded.mark();
        }
        inFlight.add(entry);
        timing.began(entry.commands(), inFlight.stream().mapToInt(EntryInFlight::commands).sum());
        return () -> division.submit(entry.message(), (cause, full) -> failed(entry, cause, full));
    }

    private void failed(EntryInFlight entry, Throwable cause, boolean full) {
        boolean undecided = !entry.message().withdraw();
        LOG.debug("an entry was not accepted, undecided {}", undecided, cause);
        List<Forwarded> unanswered = List.of();
        lock.lock();
        try {
            if (remove(entry)) {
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

    /// Notifies the followers of a committed entry that is about to be applied on this node. Called
    /// on the apply thread, without the lock.
    void committed(LogPosition position, CommandBatch batch) {
        long index = position.index();
        List<Forwarded> told = List.of();

        lock.lock();
        try {

            EntryInFlight entry = entryOf(batch);
            if (entry != null) {
                told = entry.takeForwarded(f -> notifier.leaveToAnswer(f.from(), index));
            }
        } finally {
            lock.unlock();
        }
        for (Forwarded f : told) {
            f.answerCommitted(position);
        }
        if (raft.isReadyLeader()) {
            notifier.tellAll(position);
        }
    }

    /// Records that an entry was applied on this node.
    ///
    /// @return the entry's forwarded proposals that got no response at commit time, and need one at
    ///     this point
    List<Forwarded> applied(CommandBatch batch) {
        EntryInFlight entry = entryOf(batch);
        if (entry == null) {
            return List.of();
        }
        remove(entry);
        refusals.taken();
        timing.entryEnded(entry.beganNanos(), System.nanoTime());
        return entry.takeForwarded();
    }

    /// Abandons the oldest entry in flight if it is at least `nanosMax` old, so that it cannot
    /// block other work forever.
    ///
    /// @return a task that notifies the other nodes; null if there is no such entry
    @Nullable Runnable giveUp(long nowNanos, long nanosMax) {
        if (inFlight.isEmpty() || nowNanos - inFlight.getFirst().beganNanos() < nanosMax) {
            return null;
        }
        EntryInFlight entry = inFlight.removeFirst();
        List<Forwarded> unanswered = entry.takeForwarded();
        boolean undecided = !entry.message().withdraw();
        PendingProposal own = entry.own();
        // If the entry was not appended, its callers' deadlines have passed anyway.
        if (own != null && undecided) {
            own.becomeUndecided(entry.message().appendTerm());
        }
        return () -> answer(unanswered, undecided);
    }

    /// Returns for how many nanoseconds Ratis has refused every entry for lack of capacity; 0 if it
    /// accepts entries.
    long refusedNanos(long nowNanos) {
        return refusals.nanos(nowNanos);
    }
}
