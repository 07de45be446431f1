package io.lattice.raft.leader;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Voters that lose power at any time never apply different entries, and elect a leader once all are back. `-Dlattice.seed=N` replays one
/// history, `-Dlattice.histories=N` plays as many.
class RecoveringVoterTest {
    private static final int HISTORIES = Integer.getInteger("lattice.histories", 100);
    private static final long SEED = Long.getLong("lattice.seed", 1);
    private static final int STEPS = 1_500;
    private static final int STEPS_TO_HEAL_MAX = 5_000;

    private static final Logger REPORTS = (Logger) LoggerFactory.getLogger(RecoveringVoter.class);

    @BeforeAll
    static void beQuiet() {
        REPORTS.setLevel(Level.ERROR);
    }

    @AfterAll
    static void report() {
        REPORTS.setLevel(null);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void votersThatForgetNeverApplyDifferentEntries(int voters) {
        for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
            PowerCutGroup group = new PowerCutGroup(voters, new Random(seed));

            for (int i = 0; i < STEPS; i++) {
                group.step();
                assertThat(group.agrees()).as("seed %d, step %d", seed, i).isTrue();
            }
            int healing = 0;
            while (!group.isWhole() && healing < STEPS_TO_HEAL_MAX) {
                group.heal();
                healing++;
            }

            assertThat(group.isWhole()).as("healed, seed %d", seed).isTrue();
            assertThat(group.agrees()).as("healed, seed %d", seed).isTrue();
        }
    }
}
