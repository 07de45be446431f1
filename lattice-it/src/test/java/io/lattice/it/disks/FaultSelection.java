package io.lattice.it.disks;

import com.google.common.collect.ImmutableListMultimap;
import io.lattice.it.CommitSeed;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Chooses the scenarios and the combinations of a run, by the seed and the options of
/// `scripts/try-disks`.
final class FaultSelection {
    static final long SEED = CommitSeed.of("file faults");

    /// Chooses the occurrences. It does not follow the commit, so that CI plays only what a plain run
    /// of `scripts/try-disks` plays, and a commit does not fail for a bug that was always there.
    private static final long OCCURRENCE_SEED = Long.getLong("lattice.seed", 1);

    /// How many combinations the seed chooses in each scenario.
    private static final int SHARE = Integer.getInteger("lattice.disks.share", 1);

    /// How many combinations of each scenario an earlier run with the same seed has played.
    private static final int SKIP = Integer.getInteger("lattice.disks.skip", 0);

    /// A share of one, as in CI, chooses a hang this many times less often, because it takes long.
    private static final int HANG_RARITY = 4;

    /// The names of the scenarios to play, separated by commas; all if it is empty.
    private static final String SCENARIOS = System.getProperty("lattice.disks.scenarios", "");

    /// Only the combinations whose names contain a match are played.
    private static final Predicate<String> ONLY =
            Pattern.compile(System.getProperty("lattice.disks.only", "")).asPredicate();

    /// Whether only the [extended][Combination#isExtended] combinations are played.
    private static final boolean EXTENDED = Boolean.getBoolean("lattice.disks.extended");

    /// A number or `all`. If it is empty, the first occurrence fails, and one that the seed chooses.
    private static final String OCCURRENCE = System.getProperty("lattice.disks.occurrence", "");

    /// The faults that have once broken a promise must be recorded and reached in every run.
    static final ImmutableListMultimap<ScenarioKind, String> ALWAYS =
            ImmutableListMultimap.<ScenarioKind, String>builder()
                    .put(
                            ScenarioKind.CONFLICTING_SEGMENT,
                            "unlink wal/ID/current/log_inprogress_# EIO")
                    .put(ScenarioKind.INSTALLATION, "rename data/groups/ID/snapshots EIO")
                    .put(ScenarioKind.INSTALLATION, "stat data/groups/ID/snapshots EIO")
                    .put(ScenarioKind.FIRST_START, "create wal/ID/current ENOSPC")
                    .put(ScenarioKind.RESTART, "read wal/ID/current/log_#-# EIO")
                    .put(ScenarioKind.BACKUP_RESTORE, "read data/restored.tmp/snapshot EIO")
                    .put(ScenarioKind.BACKUP_RESTORE, "fsync data EIO at 5")
                    .put(ScenarioKind.VOTE, "write wal/ID/current/raft-meta.tmp ENOSPC")
                    .build();

    private FaultSelection() {}

    static List<ScenarioKind> scenarios() {
        return SCENARIOS.isEmpty()
                ? List.of(ScenarioKind.values())
                : Arrays.stream(SCENARIOS.split(",")).map(ScenarioKind::named).toList();
    }

    /// Returns the combinations that the options allow, in an order that the seed chooses. The seed
    /// ranks each one by itself, so another one in the recording changes little.
    ///
    /// @param recorded the last occurrence of each combination
    static List<Combination> allowed(ScenarioKind kind, List<Combination> recorded) {
        return recorded.stream()
                .filter(last -> last.failure() != Failure.KILL || kind == ScenarioKind.REPAIR)
                .filter(last -> ONLY.test(kind + " " + last.name()))
                .flatMap(last ->
                        Stream.concat(
                                occurrences(kind, last).mapToObj(last::at),
                                alwaysPlayed(kind, last)))
                .distinct()
                .filter(fault -> !EXTENDED || fault.isExtended())
                .sorted(Comparator.comparingDouble(fault -> rank(kind, fault)))
                .toList();
    }

    private static IntStream occurrences(ScenarioKind kind, Combination last) {
        int count = last.occurrence();
        if (OCCURRENCE.equals("all")) {
            return IntStream.rangeClosed(1, count);
        }
        if (!OCCURRENCE.isEmpty()) {
            return IntStream.of(Integer.parseInt(OCCURRENCE));
        }
        double fraction = fraction(OCCURRENCE_SEED, kind + " " + last.name() + " occurrence");
        if (last.failure() == Failure.HANG || count == 1) {
            // Hangs take longest to play, and would otherwise be half of all combinations.
            return IntStream.of(1 + (int) (fraction * count));
        }
        return IntStream.of(1, 2 + (int) (fraction * (count - 1)));
    }

    /// A later occurrence keeps its rank if the recording has a few more operations.
    private static double rank(ScenarioKind kind, Combination fault) {
        boolean chosenBySeed = OCCURRENCE.isEmpty() && fault.occurrence() > 1;
        double rank = fraction(SEED, kind + " " + (chosenBySeed ? fault.name() + " later" : fault));
        return SHARE == 1 && fault.failure() == Failure.HANG ? HANG_RARITY * rank : rank;
    }

    private static double fraction(long seed, String name) {
        return new SplittableRandom(seed * 31 + name.hashCode()).nextDouble();
    }

    /// Returns the allowed combinations that this run plays.
    static List<Combination> share(ScenarioKind kind, List<Combination> allowed) {
        return Stream.concat(
                        allowed.stream().filter(fault -> isAlwaysPlayed(kind, fault)),
                        allowed.stream().skip(SKIP).limit(SHARE))
                .distinct()
                .toList();
    }

    /// Returns those occurrences of a recorded combination that every run plays.
    static Stream<Combination> alwaysPlayed(ScenarioKind kind, Combination last) {
        return IntStream.rangeClosed(1, last.occurrence())
                .mapToObj(last::at)
                .filter(fault -> isAlwaysPlayed(kind, fault));
    }

    static boolean isAlwaysPlayed(ScenarioKind kind, Combination fault) {
        return ALWAYS.containsEntry(kind, fault.toString());
    }
}
