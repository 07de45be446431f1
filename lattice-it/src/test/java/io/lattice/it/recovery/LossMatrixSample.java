package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Plays many [LossTrial]s, several at once. Only `scripts/try-recovery` runs this class, whose name Surefire does not
/// look for.
@Tag("faults")
class LossMatrixSample {
    private static final String ONLY = System.getProperty("lattice.losses.only", "");
    private static final int COMBINED = Integer.getInteger("lattice.losses.combined", 3);
    private static final int LANES = Integer.getInteger("lattice.losses.lanes", 1);

    private final Queue<LossCase> passed = new ConcurrentLinkedQueue<>();

    @Test
    void theAdviceLeadsToOneClusterAndNamesEachLostWrite() {
        List<LossCase> cases =
                ONLY.isEmpty()
                        ? LossCase.covering(COMBINED, LossTrial.SEED)
                        : LossCase.all(LossTrial.SEED).stream()
                                .filter(each ->
                                        Pattern.compile(ONLY).matcher(each.toString()).find())
                                .toList();
        try (ExecutorService lanes = Executors.newFixedThreadPool(LANES)) {
            cases.forEach(each -> lanes.execute(() -> play(each)));
        }
        System.out.printf("%d of %d cases have passed%n", passed.size(), cases.size());
        assertThat(passed).isNotEmpty().containsAll(cases);
    }

    private void play(LossCase setting) {
        try {
            new LossTrial().play(setting);
            passed.add(setting);
        } catch (IOException | RuntimeException | AssertionError e) {
            System.out.printf("FAILED %s: %s%n", setting, e);
        }
    }
}
