package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.CommitSeed;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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
    private static final long SEED = CommitSeed.of("file faults");

    /// How many combinations the seed chooses in each scenario.
    private static final int SHARE = Integer.getInteger("lattice.disks.share", 1);

    /// The names of the scenarios to play, separated by commas; all if it is empty.
    private static final String SCENARIOS = System.getProperty("lattice.disks.scenarios", "");

    /// Only the combinations whose names contain a match are played.
    private static final Predicate<String> ONLY =
            Pattern.compile(System.getProperty("lattice.disks.only", "")).asPredicate();

    /// The faults that have once broken a promise must be recorded and reached in every run.
    private static final Map<ScenarioKind, String> ALWAYS =
            Map.of(
                    ScenarioKind.CONFLICTING_SEGMENT,
                    "unlink wal/ID/current/log_inprogress_# EIO",
                    ScenarioKind.INSTALLATION,
                    "rename data/groups/ID/snapshots EIO",
                    ScenarioKind.FIRST_START,
                    "create wal/ID/current ENOSPC",
                    ScenarioKind.RESTART,
                    "read wal/ID/current/log_#-# EIO",
                    ScenarioKind.BACKUP_RESTORE,
                    "read data/restored.tmp/snapshot EIO",
                    ScenarioKind.VOTE,
                    "write wal/ID/current/raft-meta.tmp ENOSPC");

    private static final Path DIRECTORY = ServerFolder.of("FileFaultsTest");

    private static DiskFaults disk;
    private static Results results;

    @BeforeAll
    static void compile() throws IOException {
        TestCluster.deleteTree(DIRECTORY);
        disk = DiskFaults.create(DIRECTORY);
        results = new Results(DIRECTORY.resolve("results.txt"));
        System.out.println("file faults: seed " + SEED);
    }

    @AfterAll
    static void summarize() throws IOException {
        results.summarize();
    }

    static Stream<ScenarioKind> scenarios() {
        return SCENARIOS.isEmpty()
                ? Stream.of(ScenarioKind.values())
                : Arrays.stream(SCENARIOS.split(",")).map(ScenarioKind::named);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void aNodeGoesOnOrExitsAndLosesNothing(ScenarioKind kind) throws IOException {
        List<String> broken = new ArrayList<>();
        try (Stage stage = new Stage(kind, DIRECTORY, disk)) {
            List<Combination> recorded = stage.record();
            assertThat(recorded).as("the operations of " + kind).isNotEmpty();
            if (ALWAYS.containsKey(kind)) {
                assertThat(recorded).map(Combination::toString).contains(ALWAYS.get(kind));
            }
            results.recorded(kind, recorded.size());

            for (Combination fault : chosen(kind, recorded)) {
                try {
                    Outcome outcome = stage.play(fault);
                    if (isAlwaysPlayed(kind, fault)) {
                        assertThat(outcome).isNotEqualTo(Outcome.NOT_REACHED);
                    }
                    results.add(kind, fault, outcome);
                } catch (AssertionError | RuntimeException e) {
                    results.add(kind, fault, Outcome.BROKEN);
                    broken.add(results.explain(kind, fault, e));
                }
            }
        }

        assertThat(broken).as("broken promises").isEmpty();
    }

    /// The seed ranks each combination by itself, so another one in the recording changes little.
    private static List<Combination> chosen(ScenarioKind kind, List<Combination> recorded) {
        List<Combination> allowed =
                recorded.stream().filter(fault -> ONLY.test(kind + " " + fault)).toList();
        List<Combination> share =
                allowed.stream()
                        .sorted(Comparator.comparingLong(fault -> rank(kind + " " + fault)))
                        .limit(SHARE)
                        .toList();
        return allowed.stream()
                .filter(fault -> share.contains(fault) || isAlwaysPlayed(kind, fault))
                .toList();
    }

    private static boolean isAlwaysPlayed(ScenarioKind kind, Combination fault) {
        return fault.toString().equals(ALWAYS.get(kind));
    }

    private static long rank(String name) {
        return new SplittableRandom(SEED * 31 + name.hashCode()).nextLong();
    }
}
