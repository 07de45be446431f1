package io.lattice.statemachine.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CompactionPaceTest {
    private static final long MS = 1_000_000;

    private final AtomicLong writes = new AtomicLong(7);
    private final CompactionPace pace = new CompactionPace(writes::get);

    @Test
    void nothingPausesACompactionOfAnIdleStore() {
        assertThat(pace.pauseAfter(5 * MS)).isZero();
        assertThat(pace.pauseAfter(5 * MS)).isZero();
    }

    @Test
    void aWriteIsFollowedByThreeTimesTheWorkSinceTheLastPause() {
        assertThat(pace.pauseAfter(2 * MS)).isZero();
        writes.incrementAndGet();
        assertThat(pace.pauseAfter(3 * MS)).isEqualTo(15 * MS);

        writes.incrementAndGet();
        assertThat(pace.pauseAfter(MS)).isEqualTo(3 * MS);
        assertThat(pace.pauseAfter(MS)).isZero();
    }

    @Test
    void aRareWriteCostsOnlyAShortPause() {
        assertThat(pace.pauseAfter(60_000 * MS)).isZero();
        writes.incrementAndGet();

        assertThat(pace.pauseAfter(MS)).isEqualTo(CompactionPace.PAUSE_NANOS_MAX);
    }
}
