package io.lattice.statemachine.watch;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The order of the events across the watchers of one stream.
class RevisionOrderTest extends WatchHubFixture {
    private final class Recorded extends Stream {
        final List<List<Long>> responses = new ArrayList<>();

        @Override
        void deliver(List<EventBatch> batches) {
            super.deliver(batches);
            batches.forEach(batch ->
                    responses.add(batch.events().stream().map(WatchEvent::revision).toList()));
        }

        List<Long> revisions() {
            return responses.stream().flatMap(List::stream).toList();
        }
    }

    private void putEach(String... keys) {
        for (String key : keys) {
            apply(command(put(key, "v")));
        }
    }

    @Test
    void aResponseEndsOnlyWhereAnotherWatchersEventLiesBetween() {
        Recorded stream = new Recorded();
        stream.watch(spec("a", "", 0));
        stream.watch(spec("b", "", 0));

        putEach("a", "a", "b", "unwatched", "b", "a");
        stream.drain();

        assertThat(stream.responses).containsExactly(List.of(2L, 3L), List.of(4L, 6L), List.of(7L));
    }

    @Test
    void watchersOfEqualAndOverlappingRangesNeverGoBack() {
        Recorded stream = new Recorded();
        stream.watch(spec("a", "", 0));
        stream.watch(spec("a", "", 0));
        stream.watch(spec("a", "c", 0));
        stream.watch(spec("b", "d", 0));

        putEach("a", "a", "a", "b", "c", "b", "a");
        stream.drain();

        assertThat(stream.revisions()).isSorted();
        stream.followed.forEach(Followed::assertComplete);
    }

    @Test
    void manyWatchersOfOneRangeShareTheirResponsesAndStayInOrderWithOtherRanges() {
        Recorded stream = new Recorded();
        int crowd = RevisionOrder.ALIKE_MAX + 1;
        IntStream.range(0, crowd).forEach(_ -> stream.watch(spec("a", "", 0)));
        stream.watch(spec("b", "", 0));

        putEach("a", "a", "a", "b", "a");
        stream.drain();

        assertThat(stream.responses).hasSize(crowd + 1 + crowd);
        assertThat(stream.responses.stream().distinct())
                .containsExactly(List.of(2L, 3L, 4L), List.of(5L), List.of(6L));
        stream.followed.forEach(Followed::assertComplete);
    }

    /// The first burst is still among the recent events, and the second only in the history.
    @ParameterizedTest
    @ValueSource(ints = {490, 1_500})
    void aBurstThatOverflowsTheQueueStaysInOrder(int puts) {
        Recorded stream = new Recorded();
        for (int i = 0; i < 10; i++) {
            stream.watch(spec("a", "a" + i, 0));
            stream.watch(spec("b", "b" + i, 0));
        }

        apply(
                IntStream.range(0, puts)
                        .mapToObj(i -> command(put(i % 2 == 0 ? "a" : "b", "v")))
                        .toArray(Command[]::new));
        assertThat(stream.subscriber.isBehind()).isTrue();
        stream.drain();

        assertThat(stream.revisions()).isSorted();
        stream.followed.forEach(Followed::assertComplete);
    }

    @Test
    void splittingStopsAtItsBoundAndLosesNothing() {
        Recorded stream = new Recorded();
        int watchers = 60;
        for (int i = 0; i < watchers; i++) {
            // Neighbours differ in their events, so none of them share a response.
            stream.watch(spec(i % 2 == 0 ? "a" : "b", "c" + i, 0));
        }

        apply(
                IntStream.range(0, CatchUpPass.REVISIONS_MAX)
                        .mapToObj(i -> command(put(i == 0 ? "a" : "b", "v")))
                        .toArray(Command[]::new));
        stream.drain();

        assertThat(stream.responses).hasSizeLessThanOrEqualTo(RevisionOrder.BATCHES_MAX + watchers);
        stream.followed.forEach(Followed::assertComplete);
    }
}
