package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.txn.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Turns concurrent mutations into log entries, and tells their callers what became of them. All that waits while one entry
/// is under way becomes the next one: a lone writer never waits, and a thousand writers share each sync, since [BatchPacer]
/// lets them gather.
///
/// A node's commands travel in a [Proposal] that carries the process' random origin and a sequence number. On the
/// leader the proposals of this node and those that other nodes forwarded become one entry ([EntryProposer]); a follower
/// forwards one proposal at a time to the leader ([ProposalForwarder]). Outcomes never travel: every node applies the same
/// entry to the same effect, so the node that proposed takes them from its own apply, and a client that reads there
/// afterwards sees its write.
///
/// What may have been appended is never proposed again. A proposal that was surely not appended goes back to the
/// head of the queue and is routed anew until its deadline. One whose fate is unknown stays registered: either the
/// entry is applied here after all, or an entry of a later term comes first or the time is up, and its callers get
/// the error that says that they can't know.
///
/// Thread-safe: one lock guards it and all its parts. One thread of its own submits batches ([Submitter]), since submitting to
/// Ratis may block. Completions of small batches run on the applying thread, those of large ones on `completions`; they must
/// not block.
public final class Proposer {
    /// Completions that the applying thread runs itself: handing over would cost a lone writer more than it saves.
    private static final int INLINE_COMPLETIONS_MAX = 16;

    private final LeadershipView raft;
    private final WriteSettings settings;
    private final Executor completions;

    private final ReentrantLock lock = new ReentrantLock();
    private final Submitter submitter;
    // All guarded by lock.
    private final CommandQueue waiting;
    private final PendingProposals proposals;
    private final BatchTiming timing;
    private final EntryProposer entries;
    private final ProposalForwarder forwarder;
    private boolean stopped;

    private volatile @Nullable AllVotersAck answers;

    /// What a caller is told, exactly once.
    public interface Completion {
        /// The command was applied, or refused by the state.
        void done(Outcome outcome);

        void failed(ProposalFailure failure);
    }

    /// Makes a proposer that is started by [#start].
    ///
    /// @param origin random for each process, so that no other's proposal is ever taken for its own
    public Proposer(
            LeadershipView raft,
            PeerSender peers,
            LocalDivision division,
            CommitNotifier notifier,
            WriteSettings settings,
            Executor completions,
            long origin) {
        this.raft = raft;
        this.settings = settings;
        this.completions = completions;
        this.waiting = new CommandQueue(settings);
        this.proposals = new PendingProposals(waiting, origin);
        this.timing = new BatchTiming(settings.batchWaitMax().toNanos(), System.nanoTime());
        this.submitter = new Submitter(lock, new Work());
        this.entries =
                new EntryProposer(lock, submitter, raft, division, notifier, proposals, timing);
        this.forwarder =
                new ProposalForwarder(lock, submitter, raft, peers, division, proposals, timing);
    }

    /// Has callers told what became of their commands when `stored` says so, and not as soon as they are applied. Before [#start].
    public void answerBy(AllVotersAck stored) {
        answers = stored;
        lock.lock();
        try {
            proposals.syncLater(stored::areEarly);
        } finally {
            lock.unlock();
        }
    }

    /// Begins to submit.
    ///
    /// @param died told if the submitting thread dies: nothing would ever be written here again
    public void start(Consumer<Throwable> died) {
        submitter.start(died);
    }

    public boolean isOrigin(long candidate) {
        return candidate == proposals.origin();
    }

    /// Replicates `command`. Its size must have been checked before: it becomes a log entry as it is.
    public void propose(Command command, Completion completion) {
        long now = System.nanoTime();
        Pending pending =
                new Pending(command, now + settings.requestTimeout().toNanos(), completion);
        ProposalFailure refused = null;
        Runnable alone = null;
        AllVotersAck held = answers;
        boolean full = held != null && held.isFull();
        lock.lock();
        try {
            if (stopped) {
                refused = ProposalFailure.STOPPED;
            } else if (!full && waiting.add(pending, hasOwnUnderWay(), now)) {
                alone = takeAlone();
            } else {
                refused = ProposalFailure.TOO_MANY_REQUESTS;
            }
        } finally {
            lock.unlock();
        }
        if (refused != null) {
            completion.failed(refused);
        } else if (alone != null) {
            alone.run();
        }
    }

    /// Commands of this node's clients that wait to be proposed.
    public int waitingCommands() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }

    /// A follower's proposal, to be put into the log here if this node leads in the term in which it was sent, and no later one of that
    /// process has been.
    public void forward(ForwardRequest request, Consumer<ForwardReply> callback) {
        boolean accepted;
        Runnable alone = null;
        lock.lock();
        try {
            accepted = !stopped && entries.add(request, callback);
            if (accepted) {
                alone = takeAlone();
            }
        } finally {
            lock.unlock();
        }
        if (!accepted) {
            callback.accept(Forwarded.reply(ForwardReply.Result.NOT_APPENDED));
        } else if (alone != null) {
            alone.run();
        }
    }

    /// A command that nobody else is expected to join is sent by the thread that brings it: a hand-over is a tenth of a lone
    /// writer's latency. With only one entry under way, Ratis' queues have room and its locks are free, so that submitting
    /// is short. All others are left to the submitter. Caller holds the lock and runs what is returned without it.
    private @Nullable Runnable takeAlone() {
        Runnable alone = commands() == 1 && !isUnderWay() ? takeWork() : null;
        if (alone == null) {
            submitter.wake();
        }
        return alone;
    }

    private boolean isUnderWay() {
        return entries.isInFlight() || forwarder.isInFlight();
    }

    /// Whether commands of this node's clients are under way.
    private boolean hasOwnUnderWay() {
        return forwarder.isInFlight() || entries.hasOwnInFlight();
    }

    /// Commands that would make the next batch.
    private int commands() {
        return waiting.size() + entries.forwardedCommands();
    }

    /// What the submitter sends.
    private final class Work implements Submitter.Source {
        @Override
        public @Nullable Runnable take() {
            return takeWork();
        }

        @Override
        public boolean isReady() {
            return commands() > 0 && !isUnderWay();
        }

        @Override
        public long nanosToNext() {
            if (commands() == 0 || entries.isInFlight()) {
                return Long.MAX_VALUE;
            }
            boolean leads = raft.isReadyLeader();
            // Ratis doesn't always announce that a leader is there.
            return leads || (!forwarder.isInFlight() && forwarder.leader() != null)
                    ? Proposer.this.nanosToWait(leads)
                    : BatchTiming.RETRY_NANOS;
        }
    }

    /// What can be sent now, registered as under way, or null. Caller holds the lock, and this isn't stopped.
    private @Nullable Runnable takeWork() {
        // Read first: if it is older than this node's leadership, the entry isn't appended.
        long term = raft.term();
        boolean leads = raft.isReadyLeader();
        Runnable refusal = entries.refuseBefore(leads ? term : Long.MAX_VALUE);
        if (refusal != null) {
            return refusal;
        }
        if (leads) {
            return !entries.isInFlight() && commands() > 0 && nanosToWait(true) == 0
                    ? entries.take(term)
                    : null;
        }
        String leader = forwarder.leader();
        return leader != null
                        && !forwarder.isInFlight()
                        && !waiting.isEmpty()
                        && nanosToWait(false) == 0
                ? forwarder.take(leader, term)
                : null;
    }

    /// How long what is there should wait: for more to come, or for the pause after a failure to be over. Caller holds the lock.
    private long nanosToWait(boolean leads) {
        return timing.nanosToWait(leads, commands(), isHurried(), System.nanoTime());
    }

    /// Whether something waits that shouldn't wait for more.
    boolean isHurried() {
        lock.lock();
        try {
            return waiting.isHurried() || entries.isHurried();
        } finally {
            lock.unlock();
        }
    }

    /// An entry is about to be applied here. On the applying thread.
    public void committed(LogPosition position, CommandBatch batch) {
        entries.committed(position, batch);
    }

    /// An entry was applied here. On the applying thread.
    public void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> outcomes) {
        List<Forwarded> answered;
        List<Runnable> completed = new ArrayList<>();
        long pauseNanos;
        lock.lock();
        try {
            pauseNanos = timing.nanosForOthers();
            answered = entries.applied(batch);
            for (int i = 0; i < batch.getProposalsCount(); i++) {
                Proposal proposal = batch.getProposals(i);
                if (isOrigin(proposal.getOrigin())) {
                    // Null if its callers were told that they can't know.
                    PendingProposal own = proposals.remove(proposal.getSequence());
                    if (own != null) {
                        forwarder.applied(own);
                        completed.add(completion(position.index(), own, outcomes.get(i)));
                    }
                }
            }
            submitter.wake();
        } finally {
            lock.unlock();
        }
        completed.forEach(Runnable::run);
        for (Forwarded f : answered) {
            f.answerCommitted(LogPosition.NONE, pauseNanos);
        }
        advanced(position);
    }

    /// Tells a proposal's callers, here or, if they are many, on another thread.
    private Runnable completion(long index, PendingProposal own, List<Outcome> outcomes) {
        AllVotersAck held = answers;
        Runnable tell =
                held == null
                        ? () -> own.complete(outcomes)
                        : () -> held.answer(index, own, outcomes);
        return own.pendings.size() <= INLINE_COMPLETIONS_MAX
                ? tell
                : () -> completions.execute(tell);
    }

    /// The applied position moved: an undecided proposal of an earlier term can't come any more.
    public void advanced(LogPosition position) {
        failProposals(
                own -> own.undecided && own.term < position.term(), ProposalFailure.LEADER_LOST);
    }

    /// Entries were skipped by a snapshot, perhaps ones that were proposed here.
    public void snapshotInstalled() {
        failProposals(own -> true, ProposalFailure.LEADER_LOST);
    }

    /// Another leader: what the last one had is undecided unless it is applied here after all.
    public void leaderChanged() {
        lock.lock();
        try {
            forwarder.leaderChanged();
            submitter.wakeAnyway();
        } finally {
            lock.unlock();
        }
    }

    /// Called every few milliseconds while it says so, else now and then: fails what has waited too long.
    ///
    /// @return whether anything waits
    public boolean tick(long nowNanos) {
        boolean busy;
        List<Pending> late;
        Runnable givenUp;
        lock.lock();
        try {
            late = waiting.removeLate(nowNanos);
            if (commands() > 0) {
                submitter.wake();
            }
            givenUp = entries.giveUp(nowNanos, settings.requestTimeout().toNanos());
            busy = commands() > 0 || isUnderWay() || !proposals.isEmpty();
        } finally {
            lock.unlock();
        }
        if (givenUp != null) {
            givenUp.run();
        }
        late.forEach(pending -> pending.completion().failed(ProposalFailure.TIMED_OUT));
        failProposals(
                own -> nowNanos - own.pendings.getFirst().deadlineNanos() >= 0,
                ProposalFailure.TIMED_OUT);
        AllVotersAck held = answers;
        boolean holding = held != null && held.tick(nowNanos);
        return busy || holding;
    }

    private void failProposals(Predicate<PendingProposal> which, ProposalFailure failure) {
        List<PendingProposal> failed;
        lock.lock();
        try {
            failed = proposals.removeIf(which);
            forwarder.gaveUp(failed);
        } finally {
            lock.unlock();
        }
        failed.forEach(own -> completions.execute(() -> own.fail(failure)));
    }

    /// For how long Ratis has refused every entry for want of room, nanoseconds; 0 if it takes them.
    public long refusedNanos(long nowNanos) {
        lock.lock();
        try {
            return entries.refusedNanos(nowNanos);
        } finally {
            lock.unlock();
        }
    }

    /// Fails what waits; what is under way already ends as undecided.
    public void stop() {
        List<Pending> left;
        lock.lock();
        try {
            stopped = true;
            left = waiting.removeAll();
            submitter.stop();
        } finally {
            lock.unlock();
        }
        left.forEach(pending -> pending.completion().failed(ProposalFailure.STOPPED));
        failProposals(own -> true, ProposalFailure.LEADER_LOST);
        AllVotersAck held = answers;
        if (held != null) {
            held.stop();
        }
    }
}
