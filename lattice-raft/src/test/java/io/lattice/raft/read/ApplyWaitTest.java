package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class ApplyWaitTest {
    private static final long NEVER = Long.MAX_VALUE / 2;

    private final ApplyWait applyWait = new ApplyWait();
    private final List<String> events = new ArrayList<>();

    private void await(String name, long index, long deadlineNanos) {
        applyWait.await(
                index,
                deadlineNanos,
                () -> events.add(name),
                failure -> events.add(name + " " + failure));
    }

    @Test
    void aStateThatHoldsForOneEntryReleasesItsWaiter() throws Exception {
        AtomicInteger state = new AtomicInteger();
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        FutureTask<Boolean> waiter =
                new FutureTask<>(() -> applyWait.awaitState(() -> state.get() == 2, deadlineNanos));
        Thread thread = Thread.ofPlatform().daemon().start(waiter);
        Awaitility.await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);

        for (int index = 1; index <= 3; index++) {
            state.set(index);
            applyWait.advance(index);
        }

        assertThat(waiter.get()).isTrue();
        assertThat(applyWait.awaitState(() -> state.get() == 2, System.nanoTime())).isFalse();
    }

    @Test
    void whatIsAppliedAlreadyRunsAtOnce() {
        applyWait.advance(7);

        await("at 7", 7, NEVER);
        await("at 3", 3, NEVER);

        assertThat(events).containsExactly("at 7", "at 3");
    }

    @Test
    void aWaiterRunsOnceWhenItsIndexIsReachedAndNotBefore() {
        await("at 5", 5, NEVER);

        applyWait.advance(4);
        assertThat(events).isEmpty();

        applyWait.advance(5);
        applyWait.advance(6);
        assertThat(events).containsExactly("at 5");
    }

    @Test
    void aLeapReleasesAllThatItPasses() {
        await("at 9", 9, NEVER);
        await("at 2", 2, NEVER);
        await("at 4", 4, NEVER);

        applyWait.advance(5);

        assertThat(events).containsExactly("at 2", "at 4");
    }

    @Test
    void aLowerIndexDoesNotTakeTheGateBack() {
        applyWait.advance(5);

        applyWait.advance(3);
        await("at 5", 5, NEVER);

        assertThat(events).containsExactly("at 5");
    }

    @Test
    void aWaiterExpiresOnceAtItsDeadlineAndNoOther() {
        await("soon", 5, 100);
        await("later", 5, 200);

        applyWait.expire(99);
        assertThat(events).isEmpty();

        applyWait.expire(100);
        applyWait.expire(101);
        applyWait.advance(5);
        assertThat(events).containsExactly("soon TIMED_OUT", "later");
    }

    @Test
    void aWaiterTooManyIsRefusedAtOnceAndTheOthersStay() {
        for (int i = 0; i < ApplyWait.WAITING_MAX; i++) {
            await("kept", 5, NEVER);
        }

        await("one more", 5, NEVER);

        assertThat(events).containsExactly("one more TOO_MANY_REQUESTS");
        applyWait.advance(5);
        assertThat(events).hasSize(1 + ApplyWait.WAITING_MAX);
    }

    @Test
    void deadlinesMayWrapAroundAsNanoTimeDoes() {
        long now = Long.MAX_VALUE - 10;
        await("wrapped", 5, now + 20);

        applyWait.expire(now);
        assertThat(events).isEmpty();

        applyWait.expire(now + 21);
        assertThat(events).containsExactly("wrapped TIMED_OUT");
    }

    @Test
    void noWaiterIsLostWhileTheIndexMoves() throws InterruptedException {
        int indices = 20_000;
        AtomicInteger released = new AtomicInteger();
        CountDownLatch all = new CountDownLatch(2 * indices);
        Runnable waits =
                () ->
                        IntStream.range(0, indices)
                                .forEach(i ->
                                        applyWait.await(
                                                i,
                                                NEVER,
                                                () -> {
                                                    released.incrementAndGet();
                                                    all.countDown();
                                                },
                                                failure -> {}));

        Thread first = Thread.ofPlatform().start(waits);
        Thread second = Thread.ofPlatform().start(waits);
        IntStream.range(0, indices).forEach(applyWait::advance);
        first.join();
        second.join();

        assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(released).hasValue(2 * indices);
    }
}
