package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.store.ClockSetback;
import java.util.List;
import org.junit.jupiter.api.Test;

class LagPeriodsTest {
    private static ClockSetback period(long first, long last) {
        return ClockSetback.newBuilder()
                .setLagging(true)
                .setFirstSecond(first)
                .setLastSecond(last)
                .build();
    }

    @Test
    void aSmallLagIsNotRecorded() {
        assertThat(LagPeriods.updated(List.of(), 100, 100, 104, 105)).isEmpty();
    }

    @Test
    void aPeriodIsRecordedInAdvanceAndEndsWhenTheCopyHasCaughtUp() {
        List<ClockSetback> begun = LagPeriods.updated(List.of(), 100, 100, 90, 106);

        assertThat(begun).containsExactly(period(101, 226));
        assertThat(LagPeriods.updated(begun, 100, 110, 120, 120)).isEqualTo(begun);
        assertThat(LagPeriods.updated(begun, 110, 150, 170, 170)).containsExactly(period(101, 290));
        assertThat(LagPeriods.updated(begun, 110, 129, 130, 130)).containsExactly(period(101, 130));
    }

    @Test
    void anOutageThatNobodyCouldRecordIsAddedAfterwards() {
        assertThat(LagPeriods.updated(List.of(period(1, 9)), 100, 900, 900, 900))
                .containsExactly(period(1, 9), period(101, 900));
    }

    @Test
    void aPeriodWithoutChangesIsForgotten() {
        assertThat(LagPeriods.updated(List.of(period(101, 226)), 100, 130, 90, 130)).isEmpty();
    }
}
