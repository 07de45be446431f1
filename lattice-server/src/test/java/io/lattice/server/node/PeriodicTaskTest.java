package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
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
        Runnable poll =
                () -> {
                    switch (runs.incrementAndGet()) {
                        case 1 -> throw new IllegalStateException("an exception");
                        case 2 -> throw new AssertionError("an error");
                        default -> recovered.countDown();
                    }
                };

        new PeriodicTask(scheduler, PAUSE, poll, failures::add).start();
        recovered.await();

        assertThat(failures).map(Throwable::getMessage).containsExactly("an exception", "an error");
    }

    @Test
    void aPollThatFailsAfterTheStopIsNotReported() throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        CompletableFuture<Void> work = new CompletableFuture<>();
        Runnable poll =
                () -> {
                    running.countDown();
                    work.join();
                };
        PeriodicTask task = new PeriodicTask(scheduler, PAUSE, poll, failures::add);
        task.start();
        running.await();

        task.stop();
        work.completeExceptionally(new IllegalStateException("the store is closed"));
        scheduler.close();

        assertThat(failures).isEmpty();
    }
}
