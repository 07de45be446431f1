package io.lattice.statemachine.watch;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.del;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.mvccpb.Event;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.ReadView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What an event is sent as, and the record before it.
class WatchEventTest extends WatchHubFixture {
    @Test
    void anEventInMemoryIsEncodedOnceForAllStreamsAndOneFromTheHistoryOnceForItsStream() {
        List<Stream> live = List.of(new Stream(), new Stream());
        live.forEach(stream -> stream.watch(spec("k", "", 0)));
        live.forEach(stream -> stream.watch(spec("k", "l", 0)));
        apply(command(put("k", "1")));
        apply(command(put("k", "2")));
        Stream behind = new Stream();
        behind.watch(spec("k", "", revision()));
        List<Stream> past = List.of(new Stream(), new Stream());

        List<WatchEvent> events = new ArrayList<>();
        for (Stream stream : live) {
            stream.subscriber.take().forEach(batch -> events.add(batch.events().getLast()));
        }
        // Each stream's first batch has only the older event, to keep the order of the revisions.
        events.removeIf(event -> event.revision() < revision());
        behind.subscriber.catchUpFromRecent().forEach(batch -> events.addAll(batch.events()));

        assertThat(events).hasSize(5);
        byte[] encoded = events.getFirst().encoded();
        byte[] previous;
        try (ReadView view = store.view()) {
            previous = events.getFirst().previous(view);
        }
        assertThat(previous).isNotEmpty();
        assertThat(events).allMatch(event -> event.encoded() == encoded);
        assertThat(events).allMatch(event -> event.previous() == previous);

        evict();
        List<byte[]> read = new ArrayList<>();
        for (Stream stream : past) {
            stream.watch(spec("k", "", 2));
            stream.watch(spec("k", "l", 2));
            List<WatchEvent> found = fromHistory(stream);
            assertThat(found).hasSize(4);
            assertThat(found.get(2)).isSameAs(found.get(0));
            read.add(found.get(1).encoded());
        }
        assertThat(read).allMatch(bytes -> Arrays.equals(bytes, encoded));
        assertThat(read.get(0)).isNotSameAs(encoded).isNotSameAs(read.get(1));
    }

    /// Has so much happen elsewhere that the events so far are in the history only.
    private void evict() {
        for (int i = 0; i < 10; i++) {
            apply(command(put("z", "v".repeat(50_000))));
        }
    }

    private List<WatchEvent> fromHistory(Stream stream) {
        assertThat(stream.subscriber.catchUpFromRecent()).isEmpty();
        CatchUp catchUp = stream.subscriber.catchUpFromHistory();
        try (ReadView view = store.view()) {
            return HistoryReader.read(view, catchUp).batches().stream()
                    .flatMap(batch -> batch.events().stream())
                    .toList();
        }
    }

    @Test
    void bothDeletionsOfAKeyInOneTransactionHaveTheRecordOfTheRevisionBefore(@TempDir Path other) {
        List<Event> events = new ArrayList<>();
        // The fixture's store would leave the second deletion to a sweep.
        try (StoreDriver driver = StoreDriver.create(other)) {
            driver.apply(command(put("a", "old")));
            driver.apply(command(success(del("a", "\0"), op(put("a", "new")), del("a", "\0"))));
            try (ReadView view = driver.store().view()) {
                view.scanHistory(
                        KEYSPACE, 3, 3, change -> events.add(event(new WatchEvent(change), view)));
            }
        }

        assertThat(events)
                .extracting(event -> event.getPrevKv().getValue().toStringUtf8())
                .containsExactly("old", "", "old");
    }

    @Test
    void theRecordBeforeIsThatOfTheRevisionBeforeAndGoneAtTheCompactRevision() {
        apply(command(put("a", "1")));
        apply(command(put("a", "2")));
        apply(command(success(op(put("a", "3")), del("a", "\0"), del("a", "\0"))));

        List<Event> events = all.subList(all.size() - 2, all.size());

        assertThat(events)
                .allSatisfy(event -> {
                    assertThat(event.getPrevKv().getValue())
                            .isEqualTo(ByteString.copyFromUtf8("2"));
                    assertThat(event.getPrevKv().getModRevision()).isEqualTo(3);
                });
        apply(compact(4));
        try (ReadView view = store.view()) {
            view.scanHistory(
                    KEYSPACE,
                    4,
                    4,
                    change -> {
                        assertThat(event(new WatchEvent(change), view).hasPrevKv()).isFalse();
                        return true;
                    });
        }
    }
}
