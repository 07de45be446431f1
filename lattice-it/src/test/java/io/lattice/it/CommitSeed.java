package io.lattice.it;

/// Chooses the random cases of a test. `scripts/test` passes the commit's number, so that each commit
/// tries other cases, and always the same ones.
public final class CommitSeed {
    private CommitSeed() {}

    /// Returns the seed of `-Dlattice.seed=N`, or else one that follows from the commit and a name.
    public static long of(String name) {
        long commit = Long.getLong("model.first", 0);
        return Long.getLong("lattice.seed", commit + Integer.toUnsignedLong(name.hashCode()));
    }
}
