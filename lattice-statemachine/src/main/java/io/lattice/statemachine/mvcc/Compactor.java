package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.storage.CompactionPace;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Deletes the MVCC history that an etcd compaction has freed. It runs on a background thread and
/// writes batches of bounded size.
///
/// For a compaction at revision C, it scans the stored events (one per put or deletion) from the
/// last finished compaction up to C. Each event identifies the record that it superseded, and that
/// record and its event are deleted. A deletion before C also removes its own tombstone. A
/// tombstone exactly at C stays until the next compaction, because a watch from C must still see
/// it. For example, after Compact(5) on put(1) put(2) delete(4) put(5) put(7), the events 1, 2 and
/// 4 are gone. Only events are read and everything is deleted by exact key, so the work is
/// proportional to the number of changes and not to the size of the store.
///
/// No lock against the apply thread is needed. That thread never modifies a superseded record or an
/// old event, and it reads only at revisions whose results compaction does not change (see
/// `StoredKeys`). It adds events only above C, because C was at most the latest revision. Each
/// batch also stores the progress, so the scan resumes after a crash. At worst it deletes entries
/// that are already gone.
///
/// It pauses between batches while clients write ([CompactionPace]). If another compaction of any
/// keyspace is queued meanwhile, it stops pausing until it has finished them all.
///
/// At most one target revision is queued per keyspace (one tenant's keys), because a later
/// compaction includes an earlier one. While a large deletion is still being written in steps (see
/// [Sweeps]), the target stays below the revision of that deletion.
public final class Compactor implements AutoCloseable {
    /// A caller that waits until a compaction is finished and durable.
    private record Waiter(int keyspace, long revision, CompletableFuture<Void> done) {}

    private final RocksStore store;
    private final WriteBuffer buffer;
    private final LongSupplier writes;
    private final Thread thread;
    private final Object lock = new Object();
    private final Map<Integer, Long> targets = new LinkedHashMap<>();
    private final Map<Integer, Long> finished = new HashMap<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private boolean behind;

    /// The keyspace that the thread is compacting, and whether it has to abandon that work.
    private @Nullable Integer working;

    private boolean abandoning;
    private boolean closing;
    private volatile @Nullable Throwable failure;

    /// Starts the background thread and resumes any compaction that an earlier process left
    /// unfinished.
    ///
    /// @param writes supplies a number that changes with each write of a client
    public Compactor(RocksStore store, StoreMetadata state, LongSupplier writes) {
        this.store = store;
        this.writes = writes;
        this.buffer = store.newBuffer();
        for (Keyspace keyspace : state.keyspaces().all()) {
            long mark = readMark(keyspace.id());
            finished.put(keyspace.id(), mark);
            long target = state.droppable(keyspace.id());
            if (target > mark) {
                targets.put(keyspace.id(), target);
            }
        }
        thread = Thread.ofPlatform().name("lattice-compactor").daemon().unstarted(this::run);
        thread.start();
    }

    /// Queues a compaction. Call this only after the batch that set the compact revision has been
    /// written. The revision must not be above [StoreMetadata#droppable].
    public void schedule(int keyspace, long revision) {
        synchronized (lock) {
            if (revision <= finished.getOrDefault(keyspace, Revision.NEVER_COMPACTED)) {
                return;
            }
            behind |=
                    !targets.isEmpty()
                            && revision > targets.getOrDefault(keyspace, Revision.NEVER_COMPACTED);
            targets.merge(keyspace, revision, Math::max);
            lock.notifyAll();
        }
    }

    /// Returns a future that completes once everything that a compaction at `revision` freed is
    /// durably deleted. The future fails if the store fails first. If the store closes first, it
    /// fails with a [CancellationException]. A caller that no longer needs the result should cancel
    /// it.
    public CompletableFuture<Void> finished(int keyspace, long revision) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        synchronized (lock) {
            Throwable broken = failure;
            if (broken != null) {
                done.completeExceptionally(broken);
            } else if (closing) {
                done.completeExceptionally(closed());
            } else {
                waiters.removeIf(waiter -> waiter.done.isDone());
                waiters.add(new Waiter(keyspace, revision, done));
                lock.notifyAll();
            }
        }
        return done;
    }

    /// Forgets a keyspace that is about to be erased, and waits for the end of a batch in flight.
    /// That batch would otherwise store its progress after the erasure.
    public void forget(int keyspace) {
        List<Waiter> served;
        synchronized (lock) {
            while (Objects.equals(working, keyspace) && failure == null) {
                abandoning = true;
                lock.notifyAll();
                await(0);
            }
            targets.remove(keyspace);
            finished.remove(keyspace);
            served = waiters.stream().filter(waiter -> waiter.keyspace == keyspace).toList();
            waiters.removeAll(served);
        }
        served.forEach(waiter -> waiter.done.complete(null));
    }

    /// Returns the exception that ended the background thread, or null. The apply thread checks
    /// this before each entry and ends the process, because a store that fails for one thread
    /// cannot be trusted by another. A damaged file is the exception, because each read detects it.
    public @Nullable Throwable failure() {
        return failure;
    }

    /// Stops the thread after its current batch. The remaining work resumes at the next start.
    @Override
    public void close() {
        synchronized (lock) {
            closing = true;
            lock.notifyAll();
        }
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                // Keep waiting: the database must stay open while the thread finishes its short
                // batch.
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            Map.Entry<Integer, Long> task = awaitWork();
            while (task != null) {
                int keyspace = task.getKey();
                long target = task.getValue();
                try (Activity.Run run = Activity.COMPACTION.begin()) {
                    if (compact(keyspace, target)) {
                        run.succeed();
                        finish(keyspace, target);
                    }
                } finally {
                    stopWorking();
                }
                completeWaiters();
                task = awaitWork();
            }
            failWaiters(closed());
        } catch (RuntimeException | Error e) {
            // Catch everything: if the thread died unnoticed, compaction requests would wait
            // forever.
            failure = e;
            failWaiters(e);
        }
    }

    /// Waits for the next target and returns it, or null when closing. Meanwhile it completes the
    /// waiters whose compaction has already finished.
    private Map.@Nullable Entry<Integer, Long> awaitWork() {
        while (true) {
            synchronized (lock) {
                while (!closing && targets.isEmpty() && !anyWaiterServed()) {
                    await(0);
                }
                if (closing) {
                    return null;
                }
                if (!targets.isEmpty()) {
                    Map.Entry<Integer, Long> first = targets.entrySet().iterator().next();
                    working = first.getKey();
                    return Map.entry(first.getKey(), first.getValue());
                }
            }
            completeWaiters();
        }
    }

    /// Compacts a keyspace up to `target`. Returns false if the work was abandoned.
    private boolean compact(int keyspace, long target) {
        CompactionScan scan = new CompactionScan(store, buffer, keyspace, mark(keyspace), target);
        CompactionPace pace = new CompactionPace(writes);
        long pauseNanos = 0;
        boolean more = true;
        while (more) {
            if (!pause(pauseNanos)) {
                return false;
            }
            pace.began();
            more = scan.writeBatch();
            pauseNanos = pace.ended();
        }
        return true;
    }

    private void finish(int keyspace, long target) {
        synchronized (lock) {
            finished.put(keyspace, target);
            targets.remove(keyspace, target);
            behind &= !targets.isEmpty();
        }
    }

    private void stopWorking() {
        synchronized (lock) {
            if (abandoning) {
                targets.remove(working);
            }
            working = null;
            abandoning = false;
            lock.notifyAll();
        }
    }

    private void completeWaiters() {
        List<Waiter> served = new ArrayList<>();
        synchronized (lock) {
            Iterator<Waiter> all = waiters.iterator();
            while (all.hasNext()) {
                Waiter waiter = all.next();
                if (isServed(waiter)) {
                    served.add(waiter);
                    all.remove();
                }
            }
        }
        if (served.isEmpty()) {
            return;
        }
        store.flush();
        served.forEach(waiter -> waiter.done.complete(null));
    }

    private boolean anyWaiterServed() {
        return waiters.stream().anyMatch(this::isServed);
    }

    private boolean isServed(Waiter waiter) {
        return waiter.revision <= finished.getOrDefault(waiter.keyspace, Revision.NEVER_COMPACTED);
    }

    private void failWaiters(Throwable cause) {
        List<Waiter> failed;
        synchronized (lock) {
            closing = true;
            failed = List.copyOf(waiters);
            waiters.clear();
        }
        failed.forEach(waiter -> waiter.done.completeExceptionally(cause));
    }

    /// Pauses for at most the given time, and returns false if the work has to be abandoned.
    private boolean pause(long nanos) {
        synchronized (lock) {
            if (nanos > 0 && !closing && !abandoning && !behind) {
                await(Math.ceilDiv(nanos, TimeUnit.MILLISECONDS.toNanos(1)));
            }
            return !closing && !abandoning;
        }
    }

    /// Waits on the lock, which the caller holds.
    ///
    /// @param millis the longest wait, or 0 for no limit
    @SuppressWarnings("WaitNotInLoop") // A pause may end early, and the other callers loop.
    private void await(long millis) {
        try {
            lock.wait(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException("the wait for the compactor was interrupted", e);
        }
    }

    private long mark(int keyspace) {
        synchronized (lock) {
            return finished.getOrDefault(keyspace, Revision.NEVER_COMPACTED);
        }
    }

    private long readMark(int keyspace) {
        byte[] mark = store.get(Family.META, KeyCodec.compacted(keyspace));
        return mark == null ? Revision.NEVER_COMPACTED : KeyCodec.getLong(mark, 0);
    }

    private static CancellationException closed() {
        return new CancellationException("the store is closing");
    }
}
