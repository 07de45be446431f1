package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeakedPermitsTest {
    private final LeakedPermits refusals = new LeakedPermits();

    private static long ms(long ms) {
        return TimeUnit.MILLISECONDS.toNanos(ms);
    }

    @Test
    void theyLastFromTheFirstToTheLast() {
        for (int at = 0; at <= 5_000; at += 10) {
            refusals.notAppended(true, ms(at));
        }

        assertThat(refusals.nanos(ms(5_001))).isEqualTo(ms(5_000));
    }

    @Test
    void anEntryThatIsTakenEndsThem() {
        refusals.notAppended(true, ms(0));
        refusals.notAppended(true, ms(900));
        refusals.taken();
        assertThat(refusals.nanos(ms(900))).isZero();

        refusals.notAppended(true, ms(1_000));
        assertThat(refusals.nanos(ms(1_000))).isZero();
    }

    @Test
    void anotherReasonEndsThem() {
        refusals.notAppended(true, ms(0));
        refusals.notAppended(true, ms(900));

        refusals.notAppended(false, ms(910));

        assertThat(refusals.nanos(ms(910))).isZero();
    }

    @Test
    void nothingIsKnownOnceNobodyTriesAnyMore() {
        refusals.notAppended(true, ms(0));
        refusals.notAppended(true, ms(900));
        assertThat(refusals.nanos(ms(1_900))).isEqualTo(ms(900));
        assertThat(refusals.nanos(ms(1_901))).isZero();

        refusals.notAppended(true, ms(9_000));
        assertThat(refusals.nanos(ms(9_000))).isZero();
    }
}
