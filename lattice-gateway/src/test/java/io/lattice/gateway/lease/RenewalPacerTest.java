package io.lattice.gateway.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongToIntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The leader pauses between renewals only where the pause fills its entries.
class RenewalPacerTest {
    private static final int ENTRIES = 10_000;
    private static final long ENTRY_NANOS = 1_000_000;

    private final RenewalPacer pacer = new RenewalPacer();

    /// Sends entries and returns how many of them were followed by a pause.
    ///
    /// @param arrivals returns the number of renewals that arrive in a time
    private int pauses(LongToIntFunction arrivals) {
        int pauses = 0;
        long nanos = ENTRY_NANOS;
        // A node holds renewals back while its batch is in flight, so they are one entry late.
        int held = arrivals.applyAsInt(nanos);
        for (int i = 0; i < ENTRIES; i++) {
            int size = held;
            held = arrivals.applyAsInt(nanos);
            nanos = Math.max(ENTRY_NANOS, pacer.nanosAfter(size));
            pauses += nanos > ENTRY_NANOS ? 1 : 0;
        }
        return pauses;
    }

    private static LongToIntFunction perSecond(int renewals) {
        return nanos -> (int) (nanos * renewals / 1_000_000_000);
    }

    @Test
    void aLoneClientNeverWaits() {
        assertThat(pauses(_ -> 1)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 8, 500})
    void clientsThatRenewInTurnHardlyWait(int clients) {
        assertThat(pauses(_ -> clients)).isLessThan(ENTRIES / 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {2_000, 30_000})
    void renewalsOnTheirOwnSchedulesShareEntries(int rate) {
        assertThat(pauses(perSecond(rate))).isGreaterThan(ENTRIES * 95 / 100);
    }

    @Test
    void thePausesFollowTheLoad() {
        assertThat(pauses(_ -> 8)).isLessThan(ENTRIES / 100);
        assertThat(pauses(perSecond(5_000))).isGreaterThan(ENTRIES * 3 / 4);
        assertThat(pauses(_ -> 1)).isLessThan(10);
    }
}
