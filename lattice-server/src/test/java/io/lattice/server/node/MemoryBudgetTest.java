package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    @Test
    void aHeapOfAQuarterFitsEvenIfTheJvmRoundsItUp() {
        assertThatCode(() -> MemoryBudget.requireFit(1_000_000_000, 240L << 20))
                .doesNotThrowAnyException();
    }

    @Test
    void withoutABudgetAnyHeapFits() {
        assertThatCode(() -> MemoryBudget.requireFit(0, 1L << 40)).doesNotThrowAnyException();
    }

    @Test
    void aLargerHeapIsRefusedWithBothSizes() {
        assertThatThrownBy(() -> MemoryBudget.requireFit(1L << 30, 512L << 20))
                .hasMessageContaining("allows a heap of 256 MiB, but the Java heap is 512 MiB");
    }
}
