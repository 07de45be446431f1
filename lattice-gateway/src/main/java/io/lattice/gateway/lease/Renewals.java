package io.lattice.gateway.lease;

import io.lattice.gateway.admission.ClientId;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseRenewed;
import io.lattice.raft.fairness.FairQueue;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Batches one tenant's lease renewals into commands. Renewals that arrive while a command is in
/// flight, or within a pause after it was sent, go into the next command. A command
/// lists each lease once. At most one command is in flight, and a full batch (4,096 renewals) does
/// not wait for the pause. If more are waiting than a batch takes, their clients take turns.
///
/// Repeating a renewal is harmless, so a renewal is retried until its timeout in two cases:
///
/// - The leader was lost and the outcome is unknown.
/// - The result arrived too late (half the TTL or more after the command was sent). The client
///   counts the TTL from when it receives the response, so it would rely on time that has already
///   passed. This happens if the process was paused while the command was in flight, and the lease
///   may have expired in the meantime.
///
/// Thread-safe. Callbacks run on the thread that completes the proposal, or on `executor` for a
/// large batch. Within a batch, one client's run in the order in which its renewals arrived.
public final class Renewals {
    /// Limit on the leases in one command, which amounts to 32 KiB of IDs.
    private static final int IDS_MAX = 4_096;

    /// Limit on queued renewals. Further renewals are refused, unless their client has few queued.
    private static final int WAITING_MAX = 400_000;

    /// Limit on the callbacks of a batch that run directly on the completing (apply) thread.
    private static final int INLINE_ANSWERS_MAX = 16;

    /// The queue holds only one tenant, so its number does not matter.
    private static final int TENANT = 0;

    private final Sender sender;
    private final IntToLongFunction pauses;
    private final long timeoutNanos;
    private final Executor executor;
    private final Timer timer;
    private final LongSupplier nanoClock;
    // Guarded by this.
    private final FairQueue<Waiting> waiting = new FairQueue<>(1, _ -> 1);
    private boolean underWay;
    private boolean pausing;
    private long nextNanos;

    /// Sends a batch of lease renewals to be replicated.
    @FunctionalInterface
    interface Sender {
        /// Sends a batch. The completion is called exactly once, and only the fence can refuse the
        /// batch.
        void send(LeaseRenew renew, Proposer.Completion completion);
    }

    /// The callback that receives the result of one renewal. It is called exactly once and must not
    /// throw.
    public interface Answer {
        /// Reports that the lease's TTL has restarted. A TTL of 0 means that neither the lease nor
        /// its keys exist.
        void renewed(long ttlSeconds);

        /// Reports a failure. It is unknown whether the lease was renewed.
        void failed(ProposalFailure failure);
    }

    /// Runs a task after a delay, on a thread other than the one that completes proposals.
    interface Timer {
        void after(long nanos, Runnable task);
    }

    private record Waiting(long id, int client, long sinceNanos, Answer answer) {}

    /// Creates a batcher that uses the system clock.
    ///
    /// @param pauses is given the number of renewals in each command, and returns the minimum
    ///     nanoseconds until the next one, unless enough renewals are queued to fill a command; it
    ///     is never called concurrently
    /// @param timeout how long a renewal is retried
    /// @param executor runs work that must not run on the thread that completes proposals
    Renewals(Sender sender, IntToLongFunction pauses, Duration timeout, Executor executor) {
        this(
                sender,
                pauses,
                timeout,
                executor,
                (nanos, task) ->
                        CompletableFuture.delayedExecutor(
                                        nanos,
                                        TimeUnit.NANOSECONDS,
                                        due -> executeOn(executor, due))
                                .execute(task),
                System::nanoTime);
    }

    Renewals(
            Sender sender,
            IntToLongFunction pauses,
            Duration timeout,
            Executor executor,
            Timer timer,
            LongSupplier nanoClock) {
        this.sender = sender;
        this.pauses = pauses;
        this.timeoutNanos = timeout.toNanos();
        this.executor = executor;
        this.timer = timer;
        this.nanoClock = nanoClock;
        this.nextNanos = nanoClock.getAsLong();
    }

    /// Renews a lease for the node itself.
    public void renew(long id, Answer answer) {
        renew(id, ClientId.NODE, answer);
    }

    /// Renews a lease for a client.
    public void renew(long id, ClientId client, Answer answer) {
        renew(List.of(id), client.number(), _ -> answer);
    }

    /// Queues the renewals of several leases together. Refuses all of them if they do not fit the
    /// queue.
    ///
    /// @param answers returns the callback for each index in `ids`
    void renew(List<Long> ids, IntFunction<Answer> answers) {
        renew(ids, ClientId.NODE.number(), answers);
    }

    private void renew(List<Long> ids, int client, IntFunction<Answer> answers) {
        Batch batch = null;
        boolean refused;
        synchronized (this) {
            int size = waiting.size() + ids.size();
            refused =
                    size > WAITING_MAX
                            && !(ids.size() <= IDS_MAX
                                    && waiting.hasReserve(
                                            TENANT,
                                            client,
                                            lane -> lane.size() < IDS_MAX,
                                            size > 2 * WAITING_MAX));
            if (!refused) {
                long now = nanoClock.getAsLong();
                for (int i = 0; i < ids.size(); i++) {
                    var _ =
                            waiting.add(
                                    TENANT,
                                    client,
                                    new Waiting(ids.get(i), client, now, answers.apply(i)));
                }
                batch = takeBatch();
            }
        }
        if (refused) {
            for (int i = 0; i < ids.size(); i++) {
                answers.apply(i).failed(ProposalFailure.TOO_MANY_REQUESTS);
            }
        } else if (batch != null) {
            sender.send(batch.command(), batch);
        }
    }

    /// Caller holds the monitor.
    private @Nullable Batch takeBatch() {
        if (underWay || waiting.size() == 0) {
            return null;
        }
        long now = nanoClock.getAsLong();
        if (waiting.size() < IDS_MAX && nextNanos - now > 0) {
            if (!pausing) {
                pausing = true;
                timer.after(nextNanos - now, this::goOn);
            }
            return null;
        }
        Map<Long, Integer> places = new HashMap<>();
        List<Waiting> taken = new ArrayList<>();
        LeaseRenew.Builder command = LeaseRenew.newBuilder();
        while (waiting.size() > 0 && places.size() < IDS_MAX) {
            Waiting next = Objects.requireNonNull(waiting.poll());
            taken.add(next);
            if (places.putIfAbsent(next.id, places.size()) == null) {
                command.addIds(next.id);
            }
        }
        nextNanos = now + pauses.applyAsLong(taken.size());
        underWay = true;
        return new Batch(command.build(), taken, places, now);
    }

    /// Sends the next batch when the pause has ended.
    private void goOn() {
        Batch next;
        synchronized (this) {
            pausing = false;
            next = takeBatch();
        }
        if (next != null) {
            sender.send(next.command, next);
        }
    }

    /// Ends a batch. Puts the renewals to retry back at the head of the queue and starts the next
    /// batch.
    private void finish(List<Waiting> undone) {
        Batch next;
        synchronized (this) {
            underWay = false;
            for (int i = undone.size() - 1; i >= 0; i--) {
                waiting.addFirst(TENANT, undone.get(i).client, undone.get(i));
            }
            next = takeBatch();
        }
        if (next != null) {
            // Send off the apply thread: proposing may submit immediately, and submitting may
            // block.
            execute(() -> sender.send(next.command, next));
        }
    }

    private void execute(Runnable task) {
        executeOn(executor, task);
    }

    static void executeOn(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            // The task must run, so fall back to this thread.
            task.run();
        }
    }

    private final class Batch implements Proposer.Completion {
        private final LeaseRenew command;
        private final List<Waiting> taken;
        private final Map<Long, Integer> places;
        private final long sentNanos;

        Batch(LeaseRenew command, List<Waiting> taken, Map<Long, Integer> places, long sentNanos) {
            this.command = command;
            this.taken = taken;
            this.places = places;
            this.sentNanos = sentNanos;
        }

        LeaseRenew command() {
            return command;
        }

        @Override
        public void done(Outcome outcome) {
            if (outcome instanceof Outcome.Applied(LeaseRenewed renewed, _)) {
                run(() -> answer(renewed));
            } else if (outcome.equals(new Outcome.Refused(Refusal.FENCED))) {
                failed(ProposalFailure.FENCED);
            } else {
                throw new IllegalStateException("a renewal can't come to " + outcome);
            }
        }

        @Override
        public void failed(ProposalFailure failure) {
            run(() -> fail(failure));
        }

        private void run(Runnable answering) {
            if (taken.size() <= INLINE_ANSWERS_MAX) {
                answering.run();
                return;
            }
            execute(answering);
        }

        private void answer(LeaseRenewed renewed) {
            List<Waiting> undone = new ArrayList<>();
            long now = nanoClock.getAsLong();
            // The TTL restarted when the command was applied, which was after it was sent.
            long ageSeconds = TimeUnit.NANOSECONDS.toSeconds(now - sentNanos);
            try {
                for (Waiting waited : taken) {
                    Integer place = places.get(waited.id);
                    long ttl = place == null ? 0 : renewed.getTtls(place);
                    if (ttl == 0 || ageSeconds * 2 < ttl) {
                        waited.answer.renewed(ttl);
                    } else if (now - waited.sinceNanos < timeoutNanos) {
                        undone.add(waited);
                    } else {
                        waited.answer.failed(ProposalFailure.TIMED_OUT);
                    }
                }
            } finally {
                finish(undone);
            }
        }

        private void fail(ProposalFailure failure) {
            List<Waiting> undone = new ArrayList<>();
            long now = nanoClock.getAsLong();
            try {
                for (Waiting waited : taken) {
                    if (failure == ProposalFailure.LEADER_LOST
                            && now - waited.sinceNanos < timeoutNanos) {
                        undone.add(waited);
                    } else {
                        waited.answer.failed(failure);
                    }
                }
            } finally {
                finish(undone);
            }
        }
    }
}
