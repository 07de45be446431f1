package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.txn.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Batches concurrent mutations into Raft log entries, and delivers each outcome to its caller. While few
/// commands are in flight, each is sent at once. With many writers, the commands that queue up during one entry
/// form the next, up to the limits in [WriteSettings]. [BatchTiming] decides between the two.
///
/// A node sends its commands in a [Proposal], which carries a sequence number and the origin, a
/// random id of the process. The leader combines its own proposal and those that other nodes have
/// forwarded into one entry ([EntryProposer]). A follower forwards its proposals to the
/// leader ([ProposalForwarder]).
///
/// Outcomes are never sent over the network. Every node applies the same entry with the same
/// result, so the proposing node takes the outcomes from its own state machine. A client that then
/// reads from that node sees its own write. If the group requires all voters to store a write,
/// [AllVotersAck] holds the outcome back until they have done so.
///
/// A proposal that may have been appended is never proposed again. A proposal that was definitely
/// not appended returns to the head of the queue, and is retried until its deadline. A proposal
/// whose fate is unknown stays registered, and completes normally if its entry is applied on this
/// node. If an entry of a later term is applied first, or the deadline passes, its callers receive
/// an error that says that the outcome is unknown.
///
/// Thread-safe: one lock guards the proposer and all its parts. A dedicated thread submits the
/// batches ([Submitter]), because submitting to Ratis may block. Completion callbacks run on the
/// apply thread for small batches, and on the `completions` executor for large ones. Failures and
/// outcomes that were held back may be delivered on other threads, including the caller's own.
/// Callbacks must not block.
public final class Proposer {
    /// The largest proposal whose completions run directly on the apply thread. A thread hand-off
    /// would cost a single writer more than it saves.
    private static final int INLINE_COMPLETIONS_MAX = 16;

    /// A command that changes nothing, for a proposal that only has to carry a hint.
    private static final Command NO_OP =
            Command.newBuilder().setAlarm(AlarmRequest.getDefaultInstance()).build();

    private static final Completion NOBODY_WAITS =
            new Completion() {
                @Override
                public void done(Outcome outcome) {}

                @Override
                public void failed(ProposalFailure failure) {}
            };

    private final LeadershipView raft;
    private final WriteSettings settings;
    private final Executor completions;

    private final ReentrantLock lock = new ReentrantLock();
    private final Submitter submitter;
    // All guarded by lock.
    private final Backlogs backlogs = new Backlogs(System.nanoTime());
    private final CommandQueue waiting;
    private final PendingProposals proposals;
    private final BatchTiming timing;
    private final EntryProposer entries;
    private final ProposalForwarder forwarder;
    private boolean stopped;

    private volatile @Nullable AllVotersAck answers;
    private volatile LongSupplier seconds = () -> 0;
    private volatile EntryPrelude prelude = (_, _) -> null;

    /// The callback that receives the result of a proposed command. Exactly one of its methods is
    /// called, exactly once.
    public interface Completion {
        /// Receives the outcome of a command that the state machine has applied or refused.
        void done(Outcome outcome);

        void failed(ProposalFailure failure);
    }

    /// Creates a proposer, which must be started with [#start].
    ///
    /// @param origin a random id of this process, so that another process's proposal is never
    ///     mistaken for one of its own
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
        this.waiting = new CommandQueue(settings, backlogs);
        this.proposals = new PendingProposals(waiting, origin);
        this.timing =
                new BatchTiming(backlogs, settings.batchWaitMax().toNanos(), System.nanoTime());
        this.submitter = new Submitter(lock, new Work());
        this.entries =
                new EntryProposer(lock, submitter, raft, division, notifier, proposals, timing);
        this.forwarder =
                new ProposalForwarder(lock, submitter, raft, peers, division, proposals, timing);
    }

    /// Makes `stored` decide when callers receive their outcomes, instead of delivering them as
    /// soon as the commands are applied. Must be called before [#start].
    public void answerBy(AllVotersAck stored) {
        answers = stored;
        lock.lock();
        try {
            proposals.syncLater(stored::areEarly);
        } finally {
            lock.unlock();
        }
    }

    /// Sets the source of the time that a batch spends in the network. Must be called before
    /// [#start].
    public void measureDistanceBy(LongSupplier roundTripNanos) {
        lock.lock();
        try {
            timing.measureDistanceBy(roundTripNanos);
        } finally {
            lock.unlock();
        }
    }

    /// Sets the source of the time that this node puts into its entries while it leads, in seconds
    /// since 1970. With 0, an entry has no time.
    public void stampBy(LongSupplier clock) {
        seconds = clock;
    }

    /// Sets the test of whether the log may hold the hints by which the nodes keep entries short.
    public void hintIf(BooleanSupplier allowed) {
        backlogs.hintIf(allowed);
    }

    /// Sets the source of the command with which this node's entries may begin while it leads.
    public void beginEntriesWith(EntryPrelude source) {
        prelude = source;
    }

    /// Starts the submitter thread.
    ///
    /// @param died called if that thread dies, after which no write on this node would ever succeed
    public void start(Consumer<Throwable> died) {
        submitter.start(died);
    }

    public boolean isOrigin(long candidate) {
        return candidate == proposals.origin();
    }

    /// Replicates a command of the node itself.
    public void propose(Command command, Completion completion) {
        propose(command, Writer.NODE, completion);
    }

    /// Replicates `command`. The caller must have checked its size, because it goes into a log
    /// entry unchanged.
    public void propose(Command command, Writer writer, Completion completion) {
        long now = System.nanoTime();
        Pending pending =
                new Pending(command, writer, now + settings.requestTimeout().toNanos(), completion);
        ProposalFailure refused = null;
        Runnable alone = null;
        AllVotersAck held = answers;
        boolean full = held != null && held.isFull() && !CommandQueue.keepsLeases(command);
        lock.lock();
        try {
            if (stopped) {
                refused = ProposalFailure.STOPPED;
            } else if (!full && waiting.add(pending, now)) {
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

    /// Records that a client waits for the log without writing, as a linearizable read does. It takes
    /// the lock only while some client has a backlog.
    public void noteReader(int client) {
        long now = System.nanoTime();
        if (backlogs.hasHeavyClient(now)) {
            lock.lock();
            try {
                backlogs.noteRequest(client, now);
            } finally {
                lock.unlock();
            }
        }
    }

    /// Returns the number of commands from this node's clients that are waiting to be proposed.
    public int waitingCommands() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }

    /// Handles a proposal that a follower has forwarded. It is queued for the log only if this node
    /// leads in the term in which it was sent, and no later proposal of the same process has been
    /// accepted.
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

    /// Returns a task that lets the calling thread send a lone command itself, if no other command
    /// is expected to share its batch. A thread hand-off would account for a tenth of a single
    /// writer's latency. Submitting is quick in this case: with few entries in flight, Ratis'
    /// queues have space and its locks are held only briefly.
    ///
    /// In all other cases, leaves the work to the submitter and returns null. The caller holds the
    /// lock, and runs the returned task without it.
    private @Nullable Runnable takeAlone() {
        Runnable alone = commands() == 1 ? takeWork() : null;
        if (alone == null) {
            submitter.wake();
        }
        return alone;
    }

    private boolean isUnderWay() {
        return entries.isInFlight() || forwarder.isInFlight();
    }

    /// Returns the number of queued commands, local and forwarded, that are available for the next
    /// batch.
    private int commands() {
        return waiting.size() + entries.forwardedCommands();
    }

    /// Supplies the submitter thread with the proposer's next batch, and with the time until that
    /// batch is due.
    private final class Work implements Submitter.Source {
        @Override
        public @Nullable Runnable take() {
            return takeWork();
        }

        @Override
        public boolean isReady() {
            if (commands() == 0) {
                return false;
            }
            long now = System.nanoTime();
            return entries.nanosUntilRoom(now) != Overlap.NEVER
                    && forwarder.nanosUntilRoom(now) != Overlap.NEVER;
        }

        @Override
        public long nanosToNext() {
            long now = System.nanoTime();
            if (commands() == 0 || entries.nanosUntilRoom(now) == Overlap.NEVER) {
                return Long.MAX_VALUE;
            }
            boolean leads = raft.isReadyLeader();
            long nanos = leads || forwarder.leader() != null ? nanosToWait(leads) : Overlap.NEVER;
            // Poll, because Ratis does not always announce that a leader is available.
            return nanos == Overlap.NEVER ? BatchTiming.RETRY_NANOS : nanos;
        }
    }

    /// Returns a task for the work that can be sent immediately, and registers that work as in
    /// flight. Returns null if there is none. The caller holds the lock, and the proposer must not
    /// be stopped.
    private @Nullable Runnable takeWork() {
        // Read the term first: if it predates this node's leadership, the entry is not appended.
        long term = raft.term();
        boolean leads = raft.isReadyLeader();
        Runnable refusal = entries.refuseBefore(leads ? term : Long.MAX_VALUE);
        if (refusal != null) {
            return refusal;
        }
        if (leads) {
            return commands() > 0 && nanosToWait(true) == 0
                    ? entries.take(term, seconds.getAsLong(), prelude)
                    : null;
        }
        String leader = forwarder.leader();
        return leader != null && !waiting.isEmpty() && nanosToWait(false) == 0
                ? forwarder.take(leader, term)
                : null;
    }

    /// Returns how long the queued commands should wait: for batches in flight, for more commands,
    /// or for the retry delay after a failure. The result may be [Overlap#NEVER]. The caller holds
    /// the lock.
    private long nanosToWait(boolean leads) {
        long now = System.nanoTime();
        return Math.max(
                leads ? entries.nanosUntilRoom(now) : forwarder.nanosUntilRoom(now),
                timing.nanosToWait(commands(), now));
    }

    /// Notifies the followers of a committed entry that is about to be applied on this node. Called
    /// on the apply thread.
    public void committed(LogPosition position, CommandBatch batch) {
        entries.committed(position, batch);
    }

    /// Completes the proposals in an entry that was applied on this node. Called on the apply
    /// thread.
    public void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> outcomes) {
        List<Forwarded> answered;
        List<Runnable> completed = new ArrayList<>();

        lock.lock();
        try {
            exchangeHints(batch);
            answered = entries.applied(batch);
            for (int i = 0; i < batch.getProposalsCount(); i++) {
                Proposal proposal = batch.getProposals(i);
                if (isOrigin(proposal.getOrigin())) {
                    // Null if its callers were already notified that the outcome is unknown.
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
            f.answerCommitted(LogPosition.NONE);
        }
        advanced(position);
    }

    /// Reads the hints in an applied entry, and sees to it that this node's hint is repeated in time. The
    /// caller holds the lock.
    private void exchangeHints(CommandBatch batch) {
        long now = System.nanoTime();
        backlogs.applied(batch, now);
        if (!stopped && backlogs.owesHint(now)) {
            backlogs.hinted(now);
            long deadline = now + settings.requestTimeout().toNanos();
            var _ = waiting.add(new Pending(NO_OP, Writer.NODE, deadline, NOBODY_WAITS), now);
        }
    }

    /// Returns a task that delivers a proposal's outcomes. The task does so directly, or on another
    /// thread if there are many callers.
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

    /// Handles an advance of the applied position. Fails the proposals of earlier terms whose
    /// outcome is unknown, because they can no longer be applied.
    public void advanced(LogPosition position) {
        failProposals(
                own -> own.undecided && own.term < position.term(), ProposalFailure.LEADER_LOST);
    }

    /// Fails all registered proposals after a snapshot was installed, because the entries that it
    /// skipped may have contained them. The same holds for this node's own entries in flight.
    public void snapshotInstalled() {
        List<Runnable> abandoned = new ArrayList<>();
        lock.lock();
        try {
            while (entries.isInFlight()) {
                abandoned.add(Objects.requireNonNull(entries.giveUp(System.nanoTime(), 0)));
            }
            submitter.wake();
        } finally {
            lock.unlock();
        }
        abandoned.forEach(Runnable::run);
        failProposals(own -> true, ProposalFailure.LEADER_LOST);
    }

    /// Handles a leader change. The outcome of a proposal sent to the former leader is unknown,
    /// unless it is later applied on this node.
    public void leaderChanged() {
        lock.lock();
        try {
            forwarder.leaderChanged();
            submitter.wakeAnyway();
        } finally {
            lock.unlock();
        }
    }

    /// Fails the commands whose deadline has passed, or that nobody waits for. Called every few milliseconds while it returns
    /// true, and less often otherwise.
    ///
    /// @return whether any work is still pending
    public boolean tick(long nowNanos) {
        boolean busy;
        List<Pending> late;
        List<Pending> undecided;
        Runnable givenUp;
        lock.lock();
        try {
            late = waiting.removeAbandoned(nowNanos);
            if (commands() > 0) {
                submitter.wake();
            }
            givenUp = entries.giveUp(nowNanos, settings.requestTimeout().toNanos());
            undecided = proposals.removeLate(nowNanos);
            var _ = giveUp(own -> !own.isAwaited());
            busy = commands() > 0 || isUnderWay() || !proposals.isEmpty();
        } finally {
            lock.unlock();
        }
        if (givenUp != null) {
            givenUp.run();
        }
        timeOut(late);
        if (!undecided.isEmpty()) {
            completions.execute(() -> timeOut(undecided));
        }
        AllVotersAck held = answers;
        boolean holding = held != null && held.tick(nowNanos);
        return busy || holding;
    }

    private static void timeOut(List<Pending> late) {
        late.forEach(pending -> pending.completion().failed(ProposalFailure.TIMED_OUT));
    }

    /// Fails some of the commands that are still queued with [ProposalFailure#FENCED], so that another
    /// member can propose them.
    public void giveBack(BiPredicate<Command, Completion> which) {
        List<Pending> returned = new ArrayList<>();
        lock.lock();
        try {
            List<Pending> kept = new ArrayList<>();
            for (Pending pending : waiting.removeAll()) {
                (which.test(pending.command(), pending.completion()) ? returned : kept)
                        .add(pending);
            }
            if (!kept.isEmpty()) {
                waiting.putBack(kept);
            }
        } finally {
            lock.unlock();
        }
        returned.forEach(pending -> pending.completion().failed(ProposalFailure.FENCED));
    }

    private void failProposals(Predicate<PendingProposal> which, ProposalFailure failure) {
        List<PendingProposal> failed;
        lock.lock();
        try {
            failed = giveUp(which);
        } finally {
            lock.unlock();
        }
        fail(failed, failure);
    }

    /// Unregisters and returns some proposals. The caller holds the lock.
    private List<PendingProposal> giveUp(Predicate<PendingProposal> which) {
        List<PendingProposal> removed = proposals.removeIf(which);
        forwarder.gaveUp(removed);
        return removed;
    }

    private void fail(List<PendingProposal> failed, ProposalFailure failure) {
        failed.forEach(own -> completions.execute(() -> own.fail(failure)));
    }

    /// Returns for how many nanoseconds Ratis has refused every entry for lack of capacity; 0 if it
    /// accepts entries.
    public long refusedNanos(long nowNanos) {
        lock.lock();
        try {
            return entries.refusedNanos(nowNanos);
        } finally {
            lock.unlock();
        }
    }

    /// Stops the proposer and fails all queued commands. Proposals that are already in flight fail
    /// with an unknown outcome.
    public void stop() {
        List<Pending> left;
        List<PendingProposal> sent;
        lock.lock();
        try {
            stopped = true;
            left = waiting.removeAll();
            // A refusal that comes later must not put its commands into the emptied queue.
            sent = giveUp(own -> true);
            submitter.stop();
        } finally {
            lock.unlock();
        }
        left.forEach(pending -> pending.completion().failed(ProposalFailure.STOPPED));
        fail(sent, ProposalFailure.LEADER_LOST);
        AllVotersAck held = answers;
        if (held != null) {
            held.stop();
        }
    }
}
