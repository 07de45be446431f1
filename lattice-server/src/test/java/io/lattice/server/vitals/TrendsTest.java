package io.lattice.server.vitals;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.inspect.Excess;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

final class TrendsTest {
    /// Returns whether an excess is reported some time after every call has failed for a while.
    private static boolean isReported(long failingSeconds, long secondsAfter) {
        ExcessWindow window = new ExcessWindow(Excess.Kind.FAILED_CALLS, "", 0);
        for (long second = 5; second <= 600 + failingSeconds + secondsAfter; second += 5) {
            window.observe(second, 10 * Math.clamp(second - 600, 0, failingSeconds), 10 * second);
        }
        return window.excess().isPresent();
    }

    @Test
    void aBurstIsReportedAtOnceAndForgottenSoon() {
        assertThat(isReported(0, 0)).isFalse();
        assertThat(isReported(5, 0)).isTrue();
        assertThat(isReported(5, 20)).isFalse();
    }

    @Test
    void aLastingFaultIsReportedForAsLongAsItsAlertFires() {
        assertThat(isReported(400, 110)).isTrue();
        assertThat(isReported(400, 125)).isFalse();
    }

    @Test
    void theFourthLeaderChangeIsReportedUntilTheFirstIsFifteenMinutesOld() {
        ExcessWindow window = new ExcessWindow(Excess.Kind.LEADER_CHANGES, "g1", 0);

        window.observe(100, 3, 0);
        assertThat(window.excess()).isEmpty();
        window.observe(800, 4, 0);
        assertThat(window.excess()).isPresent();
        window.observe(1_000, 4, 0);
        assertThat(window.excess()).isEmpty();
    }

    /// Returns all predictions that two hours of usage lead to.
    private static List<Long> forecasts(long capacity, LongUnaryOperator usage) {
        FillForecast forecast = new FillForecast();
        List<Long> all = new ArrayList<>();
        for (long second = 0; second <= 7_200; second += 5) {
            forecast.observe(second, usage.applyAsLong(second), capacity);
            forecast.secondsLeft().ifPresent(all::add);
        }
        return all;
    }

    @Test
    void steadyGrowthIsAnnouncedADayAhead() {
        assertThat(forecasts(80_000, second -> second).getLast()).isEqualTo(72_800);
        assertThat(forecasts(100_000, second -> second)).isEmpty();
        assertThat(forecasts(600, second -> second).getFirst()).isGreaterThan(540);
    }

    @Test
    void neitherOneLargeWriteNorRegularCompactionsAreGrowth() {
        assertThat(forecasts(1_000, second -> second < 4_000 ? 100 : 700)).isEmpty();
        assertThat(forecasts(1_500, second -> 300 + second % 300)).isEmpty();
    }
}
