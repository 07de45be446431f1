package io.lattice.raft.polls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class PeriodicTaskTest {
    private static final Duration PAUSE = Duration.ofMillis(1);

    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    @AfterEach
    void stopScheduler() {
        scheduler.shutdownNow();
    }

    @Test
    void aFailedPollIsReportedAndRunsAgain() throws InterruptedException {
        AtomicInteger runs = new AtomicInteger();
        CountDownLatch recovered = new CountDownLatch(1);
        PeriodicTask.Poll poll =
                () -> {
                    switch (runs.incrementAndGet()) {
                        case 1 -> throw new IllegalStateException("an exception");
                        case 2 -> throw new AssertionError("an error");
                        default -> recovered.countDown();
                    }
                };

        new PeriodicTask(scheduler, () -> PAUSE, poll, failures::add).start();
        recovered.await();

        assertThat(failures).map(Throwable::getMessage).containsExactly("an exception", "an error");
    }

    @Test
    void aPollThatFailsAfterTheStopIsNotReported() throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        CompletableFuture<Void> work = new CompletableFuture<>();
        PeriodicTask.Poll poll =
                () -> {
                    running.countDown();
                    work.join();
                };
        PeriodicTask task = new PeriodicTask(scheduler, () -> PAUSE, poll, failures::add);
        task.start();
        running.await();

        task.stop();
        work.completeExceptionally(new IllegalStateException("the store is closed"));
        scheduler.close();

        assertThat(failures).isEmpty();
    }

    @Test
    void anEventEndsALongPause() throws InterruptedException {
        Semaphore runs = new Semaphore(0);
        var task =
                new PeriodicTask(scheduler, () -> Duration.ofDays(1), runs::release, failures::add);
        task.start();

        task.runWithin(PAUSE);

        runs.acquire();
        assertThat(failures).isEmpty();
    }

    @Test
    void noEventIsMissedAndRunsNeverOverlap() throws InterruptedException {
        AtomicInteger events = new AtomicInteger();
        AtomicInteger running = new AtomicInteger();
        BlockingQueue<Integer> seen = new LinkedBlockingQueue<>();
        PeriodicTask.Poll poll =
                () -> {
                    assertThat(running.incrementAndGet()).isOne();
                    seen.add(events.get());
                    running.decrementAndGet();
                };
        ScheduledExecutorService pool = Executors.newScheduledThreadPool(4);
        try {
            var task = new PeriodicTask(pool, () -> Duration.ofDays(1), poll, failures::add);
            task.start();
            for (int event = 1; event <= 2_000; event++) {
                events.set(event);
                task.runWithin(Duration.ofNanos(event % 3 * 20_000L));
                int newest;
                do {
                    newest = seen.take();
                } while (newest < event);
            }
        } finally {
            pool.shutdownNow();
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void aStopEndsAPollThatBlocksItsOwnThread() throws InterruptedException {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        PeriodicTask.Poll poll =
                () -> {
                    thread.complete(Thread.currentThread());
                    new CountDownLatch(1).await();
                };
        PeriodicTask task =
                PeriodicTask.onThread(
                        Thread.ofVirtual().name("poll"),
                        () -> Duration.ofDays(1),
                        poll,
                        failures::add);
        task.startNow();
        assertThat(thread.join().getName()).isEqualTo("poll");

        task.stop();

        thread.join().join();
        assertThat(failures).isEmpty();
    }
}
