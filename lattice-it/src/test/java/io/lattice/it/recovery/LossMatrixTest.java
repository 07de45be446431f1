package io.lattice.it.recovery;

import io.lattice.it.recovery.LossCase.Build;
import io.lattice.it.recovery.LossCase.Loss;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Plays a few [LossTrial]s, which the commit chooses. `scripts/try-recovery` plays more.
@Tag("faults")
class LossMatrixTest {
    /// In the first, the survivor must not take the emptied member's cluster for its own. In the second, the forced member
    /// must start at its new address.
    private static final List<LossCase> ALWAYS =
            List.of(
                    new LossCase(Build.KUBEADM, Loss.DISKS_12, true, false, 2),
                    new LossCase(Build.KUBEADM, Loss.ADDRESSES, false, false, 1));

    static Stream<LossCase> cases() {
        return Stream.concat(ALWAYS.stream(), LossCase.all(LossTrial.SEED).stream().limit(1))
                .distinct();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void theAdviceLeadsToOneClusterAndNamesEachLostWrite(LossCase setting) throws IOException {
        new LossTrial().play(setting);
    }
}
