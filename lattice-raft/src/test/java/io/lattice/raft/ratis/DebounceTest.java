package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.write.FrozenTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DebounceTest {
    private final FrozenTime time = new FrozenTime();
    private final List<Long> told = new ArrayList<>();
    private final Debounce deferral = new Debounce(time, 100, told::add);

    @Test
    void aNumberIsToldOfOnceAfterThePause() {
        deferral.defer(7);
        assertThat(told).isEmpty();

        time.endPause();

        assertThat(told).containsExactly(7L);
        assertThat(time.pauses()).isZero();
    }

    @Test
    void whatGrowsIsToldOfWhenItRests() {
        deferral.defer(1);
        time.pass(60);
        deferral.defer(2);
        assertThat(time.pauses()).as("one timer for both").isOne();
        time.endPause();
        time.pass(30);
        deferral.defer(3);
        time.endPause();
        assertThat(told).isEmpty();

        time.endPause();

        assertThat(told).containsExactly(3L);
        assertThat(time.pauses()).isZero();
    }

    @Test
    void whoCantWaitIsToldAtOnceAndNobodyTwice() {
        deferral.defer(4);

        deferral.settle();
        time.endPause();
        deferral.settle();

        assertThat(told).containsExactly(4L);
    }

    @Test
    void aLateCallerDoesNotGoBack() {
        deferral.defer(9);
        deferral.defer(8);

        time.endPause();

        assertThat(told).containsExactly(9L);
    }
}
