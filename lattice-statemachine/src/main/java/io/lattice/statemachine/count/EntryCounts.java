package io.lattice.statemachine.count;

import org.jspecify.annotations.Nullable;

/// Holds the key counts of the store as of one applied log entry, so that a read can count a range
/// without scanning all of its keys. The counts are a [CountTree], which is absent until the
/// initial count after startup has finished. An instance does not record a log index, and remains
/// valid until a later entry creates or deletes keys. It also gives access to the shared cache of
/// counts at older revisions ([PastCounts]). Any thread may read the counts.
public final class EntryCounts {
    private final PastCounts past;
    private volatile @Nullable CountTree tree;

    EntryCounts(@Nullable CountTree tree, PastCounts past) {
        this.tree = tree;
        this.past = past;
    }

    /// Returns the counts of all live records in the store, or null while the initial count after
    /// startup is still running.
    public @Nullable CountTree tree() {
        return tree;
    }

    /// Replaces the tree with one for the same keys, after blocks were split or the initial count
    /// has finished.
    void replace(CountTree better) {
        tree = better;
    }

    /// Returns the cache of counts at older revisions.
    public PastCounts past() {
        return past;
    }
}
