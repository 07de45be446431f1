package io.lattice.statemachine;

import java.util.stream.LongStream;

/// Which random histories the models play. `-Dmodel.seed=N` plays one again, `-Dmodel.seeds=N` plays that many, and
/// `-Dmodel.first=N` begins with that one: `make test` derives it from the commit, so that each tries others, and always the same.
public final class Seeds {
    /// The tag of tests that play two histories in `make test`, and their usual number in `make test-faults`.
    public static final String MODEL = "model";

    private Seeds() {}

    /// Returns the seed of `-Dlattice.seed=N`, or else the commit's.
    public static long single() {
        return Long.getLong("lattice.seed", ofCommit());
    }

    /// Returns the seed of `-Dlattice.seed=N` alone, or else this many of the commit's.
    public static LongStream several(long count) {
        return LongStream.range(
                single(), single() + (Long.getLong("lattice.seed") == null ? count : 1));
    }

    private static long ofCommit() {
        return Long.getLong("model.first", 0);
    }

    /// The seeds of one test.
    ///
    /// @param usual how many, unless the command line says otherwise
    public static LongStream ofModel(long usual) {
        Long single = Long.getLong("model.seed");
        if (single != null) {
            return LongStream.of(single);
        }
        long first = ofCommit();
        return LongStream.range(first, first + Long.getLong("model.seeds", usual));
    }
}
