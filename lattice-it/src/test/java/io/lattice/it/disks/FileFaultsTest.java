package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Fails the file operations of real nodes, one at a time. A node goes on or exits with a clear
/// message, starts again on a healthy disk, and has every acknowledged write.
///
/// Without options, the seed chooses a few combinations of each scenario. `scripts/try-disks` plays
/// them all.
@Tag("faults")
class FileFaultsTest {
    private static Enumeration.Run run;

    @BeforeAll
    static void begin() {
        run = Enumeration.Run.begin();
    }

    @AfterAll
    static void summarize() throws IOException {
        run.results().summarize();
    }

    @ParameterizedTest
    @MethodSource("io.lattice.it.disks.FaultSelection#scenarios")
    void aNodeGoesOnOrExitsAndLosesNothing(ScenarioKind kind) throws IOException {
        Enumeration enumeration = new Enumeration(kind, run);

        try (Stage stage = enumeration.newStage()) {
            while (!enumeration.isOver()) {
                enumeration.playNext(stage);
            }
        }

        assertThat(enumeration.broken()).as("broken promises").isEmpty();
    }
}
