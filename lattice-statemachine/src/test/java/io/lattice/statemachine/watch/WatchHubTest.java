package io.lattice.statemachine.watch;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.del;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.key;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.Command;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Random watchers, slow streams, compactions and replaced stores: each watcher gets every event once, whole revisions
/// in order.
class WatchHubTest extends WatchHubFixture {
    private static final int LEASES = 2;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    @Tag("faults")
    void everyWatcherGetsEveryEventOnceAndInOrderHoweverItIsServed(long seed) {
        Random random = new Random(seed);
        List<Stream> streams = List.of(new Stream(), new Stream(), new Stream());
        List<Followed> watchers = new ArrayList<>();
        int expired = 0;
        int swept = 0;
        for (long lease = 1; lease <= LEASES; lease++) {
            apply(grant(lease));
        }

        for (int step = 0; step < 1_500; step++) {
            Stream stream = streams.get(random.nextInt(streams.size()));
            switch (random.nextInt(20)) {
                case 0 -> watchers.add(stream.watch(randomSpec(random)));
                case 1 -> {
                    if (!stream.followed.isEmpty() && random.nextInt(3) == 0) {
                        Followed one = stream.followed.get(random.nextInt(stream.followed.size()));
                        stream.subscriber.cancel(one.watcher);
                        one.cancelled = true;
                    }
                }
                case 2 -> {
                    if (random.nextInt(10) == 0) {
                        apply(compact(revision() - random.nextInt(20)));
                    }
                }
                case 3 -> {
                    if (random.nextInt(20) == 0) {
                        close();
                        open();
                    }
                }
                case 8 -> {
                    if (random.nextInt(2) == 0) {
                        long lease = 1 + random.nextInt(LEASES);
                        apply(revoke(lease));
                        swept += isSweeping() ? 1 : 0;
                        apply(randomCommand(random), grant(lease));
                    }
                    apply(tick(), randomCommand(random));
                }
                case 4, 5, 6, 7 -> {
                    // The first stream's client is slow.
                    if (stream != streams.getFirst() || random.nextInt(40) == 0) {
                        stream.turn();
                    }
                }
                default -> apply(randomCommand(random), randomCommand(random));
            }
        }
        streams.forEach(Stream::drain);

        for (Followed watcher : watchers) {
            watcher.assertComplete();
            expired += watcher.expired ? 1 : 0;
        }
        assertThat(watchers).hasSizeGreaterThan(20);
        assertThat(swept).isPositive();
        assertThat(expired).isLessThan(watchers.size());
        assertThat(hub.recentBytes(KEYSPACE)).isLessThan(RECENT_BYTES + 300_000);
        streams.forEach(stream -> stream.subscriber.close());
        assertThat(hub.wantsChanges()).isFalse();
        assertThat(hub.recentBytes(KEYSPACE)).isZero();
    }

    private Watcher.Spec randomSpec(Random random) {
        long start =
                switch (random.nextInt(4)) {
                    case 0 -> Math.max(1, revision() - random.nextInt(300));
                    case 1 -> revision() + random.nextInt(20);
                    default -> 0;
                };
        return switch (random.nextInt(3)) {
            case 0 -> spec("k" + random.nextInt(10), "", start);
            case 1 -> spec("k" + random.nextInt(5), "k" + (5 + random.nextInt(5)), start);
            default -> spec("k", "l", start);
        };
    }

    private static Command randomCommand(Random random) {
        String key = "k" + random.nextInt(10);
        String value = "x".repeat(random.nextInt(30) == 0 ? 50_000 : random.nextInt(200));
        return switch (random.nextInt(6)) {
            case 0 -> command(delete(key, ""));
            case 1 -> command(success(op(put(key, value)), op(put("m" + key, value))));
            case 2 -> command(success(del("k0", "k3"), op(put("k5", value)), op(put("k6", "y"))));
            case 3 -> command(put(key, value));
            default ->
                    command(
                            put(key, value).toBuilder()
                                    .setLease(random.nextInt(LEASES + 1))
                                    .build());
        };
    }

    @Test
    void aWatcherWithoutAStartRevisionBeginsAfterTheGivenRevision() {
        Command put = command(put("k", "v"));
        apply(put);
        Stream stream = new Stream();
        apply(put);
        apply(put, put);

        assertThat(begins(stream, 2)).isEqualTo(2);
        assertThat(begins(stream, 4)).isEqualTo(4);
        assertThat(begins(stream, 5)).isEqualTo(5);
        assertThat(begins(stream, 90)).isEqualTo(5);
    }

    @Test
    void aWatcherGetsWhatWasAppliedBetweenItsRequestAndTheFirstSubscription() {
        Command put = command(put("k", "v"));
        apply(put);
        apply(put, put);
        apply(put.toBuilder().setKeyspace(KEYSPACE + 1).build());
        apply(put);

        Stream stream = new Stream();
        Followed watcher = new Followed(stream.subscriber.watch(spec("k", "", 0), 2), 2);
        stream.followed.add(watcher);
        stream.drain();

        assertThat(watcher.events)
                .extracting(event -> event.getKv().getModRevision())
                .containsExactly(3L, 4L, 5L);
    }

    @Test
    void aCompactionDuringItsCreationDoesNotEndAWatcherWithoutAStartRevision() {
        Stream stream = new Stream();
        for (int i = 0; i < 4; i++) {
            apply(command(put("k", "v")));
        }
        apply(compact(4));

        assertThat(begins(stream, 1)).isEqualTo(1);
    }

    @Test
    void aQueueThatNobodyReadsDoesNotKeepOldEventsAlive() {
        Stream stream = new Stream();
        stream.subscriber.watch(spec("k", "", 0));
        apply(command(put("k", "v".repeat(100_000))));
        assertThat(stream.subscriber.largeQueueBytes()).isGreaterThan(100_000);

        for (long bytes = 0; bytes < 3 * RECENT_BYTES; bytes += 100_000) {
            apply(command(put("other", "v".repeat(100_000))));
        }

        assertThat(stream.subscriber.largeQueueBytes()).isZero();
        assertThat(stream.subscriber.isBehind()).isTrue();
    }

    /// The last revision that a watcher isn't told of, and that it is told of all others.
    private long begins(Stream stream, long after) {
        Watcher watcher = stream.subscriber.watch(spec("k", "", 0), after);
        List<Long> told = new ArrayList<>();
        while (stream.subscriber.isBehind()) {
            stream.subscriber
                    .catchUpFromRecent()
                    .forEach(batch -> batch.events().forEach(e -> told.add(e.revision())));
            assertThat(stream.subscriber.takeExpired()).isEmpty();
        }
        assertThat(told)
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(watcher.createdAt() + 1, revision())
                                .boxed()
                                .toList());
        stream.subscriber.cancel(watcher);
        return watcher.createdAt();
    }

    @Test
    void aWatcherBeginsWhereItWasAskedForThoughTheEventsSinceHaveLeftTheMemory() {
        apply(command(put("k", "v")));
        Stream stream = new Stream();
        long asked = revision();
        for (int i = 0; i < 20; i++) {
            apply(command(put("k" + i % 10, "v".repeat(50_000))));
        }

        Followed made = new Followed(stream.subscriber.watch(spec("k", "l", 0), asked), asked);
        stream.followed.add(made);

        stream.drain();
        made.assertComplete();
        assertThat(made.events).hasSize(20);
    }

    @Test
    void aStreamThatIsNeverServedHoldsNoEvents() {
        Stream stream = new Stream();
        Followed watcher = stream.watch(spec("k", "l", 0));

        for (int i = 0; i < 200; i++) {
            apply(command(put("k" + i % 10, "v".repeat(50_000))));
        }

        assertThat(hub.recentBytes(KEYSPACE)).isLessThan(RECENT_BYTES + 60_000);
        assertThat(stream.subscriber.isBehind()).isTrue();
        assertThat(stream.wakes).isEqualTo(1);
        stream.drain();
        watcher.assertComplete();
        assertThat(watcher.events).hasSize(200);
    }

    @Test
    void aStreamThatFellBehindAndIsOvertakenByCompactionIsToldSoAndGetsNothingMore() {
        Stream stream = new Stream();
        Followed slow = stream.watch(spec("k", "l", 0));
        Followed idle = stream.watch(spec("z", "", 0));
        for (int i = 0; i < 100; i++) {
            apply(command(put("k", "v".repeat(50_000))));
        }

        apply(compact(revision()));
        apply(command(put("k", "after")));
        stream.drain();

        assertThat(slow.expired).isTrue();
        assertThat(slow.events).isEmpty();
        assertThat(idle.expired).isTrue();
        assertThat(stream.subscriber.compactRevision()).isEqualTo(revision() - 1);
        assertThat(stream.subscriber.watchers()).isZero();
    }

    @Test
    void nothingIsMissedOrToldTwiceWhenMoreIsAppliedWhileAStreamIsBroughtUp() throws Exception {
        Map<Watcher, Long> told = new LinkedHashMap<>();
        Stream stream =
                new Stream() {
                    @Override
                    void deliver(List<EventBatch> batches) {
                        for (EventBatch batch : batches) {
                            for (WatchEvent event : batch.events()) {
                                Long last = told.replace(batch.watcher(), event.revision());
                                assertThat(last).isEqualTo(event.revision() - 1);
                            }
                        }
                    }
                };
        Thread applying =
                Thread.ofPlatform()
                        .start(() -> {
                            for (int i = 0; i < 3_000; i++) {
                                apply(command(put("k" + i % 10, "")));
                            }
                        });
        for (int i = 0; applying.isAlive(); i++) {
            long from = Math.max(2, revision() - 400);
            // Of a range of its own each, so that none of them is told what another one wants.
            told.put(stream.subscriber.watch(spec("k", "l" + i, from)), from - 1);
            if (told.size() > 20) {
                Watcher oldest = told.keySet().iterator().next();
                stream.subscriber.cancel(oldest);
                told.remove(oldest);
            }
            while (stream.subscriber.isBehind()) {
                stream.turn();
            }
        }
        applying.join();
        stream.drain();

        assertThat(revision()).isEqualTo(3_001);
        assertThat(told).hasSize(20);
        assertThat(told.values()).containsOnly(revision());
    }

    @Test
    void progressIsKnownOnlyWhenEverythingWasTaken() {
        Stream stream = new Stream();
        stream.watch(spec("k", "", 0));
        assertThat(stream.subscriber.inStepRevision()).hasValue(1);

        apply(command(put("k", "1")));
        assertThat(stream.subscriber.inStepRevision()).isEmpty();

        stream.turn();
        assertThat(stream.subscriber.inStepRevision()).hasValue(2);

        apply(command(put("other", "1")));
        assertThat(stream.subscriber.inStepRevision()).hasValue(3);

        stream.watch(spec("k", "", 2));
        assertThat(stream.subscriber.inStepRevision()).isEmpty();
        stream.drain();
        assertThat(stream.subscriber.inStepRevision()).hasValue(3);

        stream.watch(spec("k", "", 10));
        assertThat(stream.subscriber.inStepRevision()).isEmpty();
    }
}
