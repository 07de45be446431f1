package io.lattice.raft.read;

import io.lattice.raft.write.ProposalFailure;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Holds callbacks until this node has applied the Raft log up to a given index. At most
/// [#WAITING_MAX] callbacks can wait, and further ones are refused. Thread-safe.
public final class ApplyWait {
    /// The maximum number of waiters, equal to the number of reads that may wait for a read index.
    /// More accumulate only if applying is stuck.
    static final int WAITING_MAX = 100_000;

    /// The arrival number of a waiter that is no read.
    private static final long NO_READ = Long.MAX_VALUE;

    private final PriorityQueue<Waiter> waiters =
            new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private volatile long applied = -1;

    /// The number of reads that have ever waited. Guarded by this.
    private long arrivals;

    /// Runs `ready` once `index` is applied. If it is already applied, `ready` runs immediately on
    /// this thread. Otherwise it runs on the apply thread, where it must not block. Calls `failed`
    /// instead if too many callbacks are waiting (immediately), or when `deadlineNanos` passes.
    public void await(
            long index, long deadlineNanos, Runnable ready, Consumer<ProposalFailure> failed) {
        await(index, true, deadlineNanos, ready, failed);
    }

    private void await(
            long index,
            boolean read,
            long deadlineNanos,
            Runnable ready,
            Consumer<ProposalFailure> failed) {
        boolean refused = false;
        if (applied < index) {
            synchronized (this) {
                if (applied < index) {
                    refused = waiters.size() >= WAITING_MAX;
                    if (!refused) {
                        waiters.add(
                                new Waiter(
                                        index,
                                        read ? ++arrivals : NO_READ,
                                        deadlineNanos,
                                        ready,
                                        failed));
                        return;
                    }
                }
            }
        }
        if (refused) {
            failed.accept(ProposalFailure.TOO_MANY_REQUESTS);
            return;
        }
        ready.run();
    }

    /// Blocks until a condition on the applied state holds, and returns false if the deadline comes first.
    ///
    /// The apply thread tests the condition, so it must be quick. Waking every waiter for every entry would slow a node
    /// down the more it lags.
    boolean awaitState(BooleanSupplier condition, long deadlineNanos) throws InterruptedException {
        CountDownLatch held = new CountDownLatch(1);
        testAfterEachEntry(condition, deadlineNanos, held);
        return held.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                || condition.getAsBoolean();
    }

    private void testAfterEachEntry(
            BooleanSupplier condition, long deadlineNanos, CountDownLatch held) {
        long seen = applied;
        if (condition.getAsBoolean()) {
            held.countDown();
        } else if (System.nanoTime() - deadlineNanos < 0) {
            await(
                    seen + 1,
                    false,
                    deadlineNanos,
                    () -> testAfterEachEntry(condition, deadlineNanos, held),
                    _ -> {});
        }
    }

    long applied() {
        return applied;
    }

    synchronized boolean hasReads() {
        return !waiters.isEmpty() && waiters.stream().anyMatch(waiter -> waiter.arrival != NO_READ);
    }

    /// Returns a mark that stands for the reads that have arrived so far.
    synchronized long mark() {
        return arrivals;
    }

    /// Lets the reads before a mark wait for no more than a read index that was requested after that mark.
    void lower(long mark, long index) {
        synchronized (this) {
            List<Waiter> lowered = new ArrayList<>();
            waiters.removeIf(w -> w.arrival <= mark && w.index > index && lowered.add(w));
            for (Waiter w : lowered) {
                waiters.add(new Waiter(index, w.arrival, w.deadlineNanos, w.ready, w.failed));
            }
        }
        advance(applied);
    }

    public void advance(long index) {
        List<Waiter> released;
        synchronized (this) {
            applied = Math.max(applied, index);
            if (waiters.isEmpty() || waiters.peek().index() > applied) {
                return;
            }
            released = new ArrayList<>();
            while (!waiters.isEmpty() && waiters.peek().index() <= applied) {
                released.add(waiters.remove());
            }
        }
        for (Waiter waiter : released) {
            waiter.ready().run();
        }
    }

    /// Fails the waiters whose deadline has passed, and returns whether any waiter remains.
    public boolean expire(long nowNanos) {
        return fail(waiter -> nowNanos - waiter.deadlineNanos() >= 0, ProposalFailure.TIMED_OUT);
    }

    /// Fails each [RepeatableRead].
    void giveBack() {
        var _ = fail(waiter -> waiter.failed() instanceof RepeatableRead, ProposalFailure.FENCED);
    }

    private boolean fail(Predicate<Waiter> which, ProposalFailure failure) {
        boolean waiting;
        List<Waiter> failed = new ArrayList<>();
        synchronized (this) {
            waiters.removeIf(waiter -> which.test(waiter) && failed.add(waiter));
            waiting = !waiters.isEmpty();
        }
        failed.forEach(waiter -> waiter.failed().accept(failure));
        return waiting;
    }

    private record Waiter(
            long index,
            long arrival,
            long deadlineNanos,
            Runnable ready,
            Consumer<ProposalFailure> failed) {}
}
