package io.lattice.statemachine.watch;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.Command;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A deletion of more keys than a response may have.
class LongRevisionTest extends WatchHubFixture {
    private static final int KEYS = 12_000;
    private static final int AT_ONCE = 3_000;

    @BeforeEach
    void putKeys() {
        for (int i = 0; i < KEYS; i += AT_ONCE) {
            apply(puts(i, i + AT_ONCE));
        }
    }

    @Test
    void everyWatcherIsToldOfItInPartsAndWhole() {
        Stream stream = new Stream();
        Followed all = stream.watch(spec("k", "l", 0));
        Followed some = stream.watch(spec("k02", "k03", 0));
        Followed aside = stream.watch(spec("x", "y", 0));
        Stream other = new Stream();
        Followed idle = other.watch(spec("x", "", 0));

        apply(command(put("x", "before")), command(delete("k", "l")), command(put("x", "after")));
        apply(tick());
        apply(command(put("k00001", "again")), command(put("k02000", "again")));

        assertThat(isSweeping()).isTrue();
        assertThat(other.subscriber.isBehind()).as("has nothing to do with it").isFalse();
        other.drain();
        stream.drain();
        idle.assertComplete();
        all.assertComplete();
        some.assertComplete();
        aside.assertComplete();
        assertThat(all.events).hasSize(KEYS + 2);
        assertThat(some.events).hasSize(1_001);
        assertThat(stream.subscriber.isBehind()).isFalse();
    }

    @Test
    void aWatcherThatWasAskedForBeforeAndMadeAfterIsToldOfIt() {
        Stream stream = new Stream();
        long asked = revision();

        apply(command(delete("k", "l")), command(put("x", "after")));
        apply(command(put("k1", "later")));
        Followed made = new Followed(stream.subscriber.watch(spec("k", "l", 0), asked), asked);
        stream.followed.add(made);

        stream.drain();
        made.assertComplete();
        assertThat(made.events).hasSize(KEYS + 1);
    }

    private static Command[] puts(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> command(put("k%05d".formatted(i), "v")))
                .toArray(Command[]::new);
    }
}
