package io.lattice.gateway.rpc;

import io.github.bucket4j.Bucket;
import io.grpc.Status;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.fairness.FairQueue;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Queues and proposes one tenant's expensive writes (those that may take long to apply), within
/// the [WorkLimits]. One thread applies the writes of all tenants of a Raft group, and one log
/// entry batches many proposals. An entry full of expensive writes would therefore delay every
/// write behind it.
///
/// A write waits until little of the tenant's work is in flight, so that no log entry contains much
/// of that work. Its cost is estimated only then, against a state close to the one in which it will
/// be applied. A write whose cost exceeds the limit for one write is refused, and so is a write
/// that waits past its timeout. The tenant's clients take turns, and a full queue refuses only those
/// that have a write in it.
///
/// If tenants share the group and a rate of work is set, costly writes are also rate-limited. Such
/// a write leaves the queue until the tenant's rate allows it, and is then estimated again. It is
/// refused if that would take more than 15 seconds.
///
/// Thread-safe. Estimates run one at a time on the tenant's scan threads (the pool for long reads).
final class HeavyWrites {
    /// A write that would have to wait longer for the tenant's rate is refused.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(15);

    /// Limit on the heap that waiting writes hold. Further writes are refused.
    private static final long WAITING_BYTES_MAX = Runtime.getRuntime().maxMemory() / 8;

    private final GroupHandle group;
    private final WorkLimits limits;
    private final Duration timeout;
    private final FairExecutor scans;
    private final int keyspace;

    // Guarded by this.
    private final FairQueue<Write> waiting = new FairQueue<>(1, _ -> 1);
    private long waitingBytes;
    private long inFlight;
    private boolean estimating;

    /// Used by the one estimate that runs. Null until a write is paced.
    private @Nullable Bucket rate;

    /// Creates the queue for one tenant.
    ///
    /// @param timeout how long a write may wait, excluding its rate-limit pauses
    /// @param scans runs the estimates
    HeavyWrites(
            GroupHandle group,
            WorkLimits limits,
            Duration timeout,
            FairExecutor scans,
            int keyspace) {
        this.group = group;
        this.limits = limits;
        this.timeout = timeout;
        this.scans = scans;
        this.keyspace = keyspace;
    }

    /// Proposes a command or refuses it, as [WritePacer#propose] describes.
    void propose(
            WriteWork work, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
        Write write = new Write(work, reply, completion, onRefusal);
        boolean fits;
        synchronized (this) {
            long bytes = waitingBytes + write.bytes;
            fits =
                    waitingBytes == 0
                            || bytes <= WAITING_BYTES_MAX
                            || (bytes <= 2 * WAITING_BYTES_MAX
                                    && waiting.hasReserve(
                                            keyspace, write.client(), _ -> false, false));
            if (fits) {
                waitingBytes += write.bytes;
                var _ = waiting.add(keyspace, write.client(), write);
            }
        }
        if (fits) {
            advance();
        } else {
            completion.failed(ProposalFailure.TOO_MANY_REQUESTS);
        }
    }

    /// Starts the next estimate if one is due.
    private void advance() {
        long inFlightMax = limits.inFlightMax();
        Write next;
        synchronized (this) {
            next = estimating || inFlight >= inFlightMax ? null : waiting.poll();
            if (next == null) {
                return;
            }
            estimating = true;
        }
        try {
            // One client's reads must not delay the estimates of all, so they run on the node's
            // account.
            scans.of(keyspace, ClientId.NODE).execute(() -> decide(next));
        } catch (RejectedExecutionException e) {
            List<Write> all;
            synchronized (this) {
                all = waiting.dropWhile(_ -> true);
                estimating = false;
            }
            all.addFirst(next);
            all.forEach(write -> write.refuse(ErrorMapper.status(e)));
        }
    }

    private void decide(Write write) {
        try {
            if (!write.reply.isWanted() || System.nanoTime() - write.deadlineNanos > 0) {
                write.refuse(ErrorMapper.status(ProposalFailure.TIMED_OUT));
            } else {
                admit(write, write.estimate());
            }
        } catch (RuntimeException e) {
            write.refuse(ErrorMapper.status(e));
        } finally {
            synchronized (this) {
                estimating = false;
            }
            advance();
        }
    }

    private void admit(Write write, long units) {
        if (units > limits.writeMax()) {
            write.refuse(tooMuch(units));
            return;
        }
        long unpaid = units - write.paidUnits;
        long perSecond = limits.perSecond();
        if (unpaid <= WorkLimits.SMALL_MAX || perSecond == 0) {
            write.send(units);
            return;
        }
        Bucket bucket = rate(perSecond);
        if (bucket.estimateAbilityToConsume(unpaid).getNanosToWaitForRefill()
                > PAUSE_MAX.toNanos()) {
            write.refuse(tooFast(units, perSecond));
            return;
        }
        write.paidUnits = units;
        long pauseNanos = bucket.consumeIgnoringRateLimits(unpaid);
        if (pauseNanos == 0) {
            write.send(units);
        } else {
            write.pause(pauseNanos);
        }
    }

    /// Returns the token bucket. An idle tenant may send one write of the maximum size immediately.
    private Bucket rate(long perSecond) {
        if (rate == null) {
            rate =
                    Bucket.builder()
                            .addLimit(limit ->
                                    limit.capacity(limits.writeMax())
                                            .refillGreedy(perSecond, Duration.ofSeconds(1)))
                            .withNanosecondPrecision()
                            .build();
        }
        return rate;
    }

    private Status tooMuch(long units) {
        return Status.INVALID_ARGUMENT.withDescription(
                String.format(
                        Locale.ROOT,
                        "lattice: request is too much work to apply: it needs at least %d units (keys scanned and KiB read), and the limit is %d (limits.txn_work). Split the request, or narrow its key ranges.",
                        units,
                        limits.writeMax()));
    }

    private static Status tooFast(long units, long perSecond) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                String.format(
                        Locale.ROOT,
                        "lattice: too many large writes: this one needs %d units of work, and would wait more than %d s at the limit of %d units per second. Try again later, or raise limits.txn_work_per_second.",
                        units,
                        PAUSE_MAX.toSeconds(),
                        perSecond));
    }

    /// Tracks one write from its arrival to its outcome. Used by one thread at a time.
    private final class Write implements Proposer.Completion {
        private final WriteWork work;
        private final Reply<?> reply;
        private final Proposer.Completion completion;
        private final Runnable onRefusal;
        private final long bytes;
        private long deadlineNanos = System.nanoTime() + timeout.toNanos();
        private long paidUnits;
        private long sentUnits;

        Write(WriteWork work, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
            this.work = work;
            this.reply = reply;
            this.completion = completion;
            this.onRefusal = onRefusal;
            this.bytes = work.heapBytes();
        }

        int client() {
            return reply.client().number();
        }

        long estimate() {
            try (ReadView view = group.store().view()) {
                return work.estimate(view, limits.writeMax());
            }
        }

        void pause(long nanos) {
            deadlineNanos += nanos;
            CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(() -> {
                        synchronized (HeavyWrites.this) {
                            waiting.addFirst(keyspace, client(), this);
                        }
                        advance();
                    });
        }

        void send(long units) {
            sentUnits = units;
            synchronized (HeavyWrites.this) {
                waitingBytes -= bytes;
                inFlight += units;
            }
            group.proposer()
                    .propose(
                            work.command(),
                            reply.writer(group, Math.max(units, work.fixedUnits())),
                            this);
        }

        void refuse(Status status) {
            synchronized (HeavyWrites.this) {
                waitingBytes -= bytes;
            }
            onRefusal.run();
            reply.fail(status);
        }

        @Override
        public void done(Outcome outcome) {
            landed();
            completion.done(outcome);
        }

        @Override
        public void failed(ProposalFailure failure) {
            landed();
            completion.failed(failure);
        }

        private void landed() {
            synchronized (HeavyWrites.this) {
                inFlight -= sentUnits;
            }
            advance();
        }
    }
}
