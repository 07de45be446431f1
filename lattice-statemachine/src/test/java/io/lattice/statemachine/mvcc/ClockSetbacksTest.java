package io.lattice.statemachine.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.store.ClockSetback;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClockSetbacksTest {
    private static final long MARKED = 1_800_000_000;

    private static List<ClockSetback> poll(List<ClockSetback> known, long marked, long now) {
        return ClockSetbacks.isDue(known, marked, now)
                ? ClockSetbacks.extended(known, marked, now, now)
                : known;
    }

    @Test
    void ordinarySkewIsNoSetback() {
        assertThat(poll(List.of(), MARKED, MARKED - 60)).isEmpty();
    }

    @Test
    void aSetbackGrowsUntilTheClockHasCaughtUp() {
        List<ClockSetback> setbacks = List.of();
        for (long now = MARKED - 3_600; now < MARKED + 100; now++) {
            setbacks = poll(setbacks, MARKED, now);
            assertThat(ClockSetbacks.covering(setbacks, now) != null).isEqualTo(now <= MARKED);
        }

        assertThat(setbacks).hasSize(1);
        assertThat(ClockSetbacks.covering(setbacks, MARKED - 3_601)).isNull();
    }

    @Test
    void aClockThatIsBrieflyFarBehindLeavesRecentTimesAlone() {
        List<ClockSetback> setbacks = poll(poll(List.of(), MARKED, 10), MARKED, MARKED + 5);

        assertThat(ClockSetbacks.covering(setbacks, 10)).isNotNull();
        assertThat(ClockSetbacks.covering(setbacks, MARKED - 100)).isNull();
    }

    @Test
    void theNumberIsBoundedAndNoTimeIsForgotten() {
        List<ClockSetback> setbacks = List.of();
        for (long i = 1; i <= 100; i++) {
            setbacks = poll(setbacks, i * 10_000 + 100, i * 10_000);
        }

        assertThat(setbacks).hasSize(ClockSetbacks.COUNT_MAX);
        for (long i = 1; i <= 100; i++) {
            assertThat(ClockSetbacks.covering(setbacks, i * 10_000)).isNotNull();
        }
    }
}
