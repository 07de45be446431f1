package io.lattice.statemachine.count;

import java.util.ArrayList;
import java.util.List;

/// Collects the keys that one log entry, or several consecutive entries, created and deleted, so
/// that the changes can be applied to a [CountTree].
final class KeyChanges {
    private final List<byte[]> created = new ArrayList<>();
    private final List<byte[]> deleted = new ArrayList<>();

    void created(byte[] key) {
        created.add(key);
    }

    void deleted(byte[] key) {
        deleted.add(key);
    }

    boolean isEmpty() {
        return created.isEmpty() && deleted.isEmpty();
    }

    int size() {
        return created.size() + deleted.size();
    }

    void clear() {
        created.clear();
        deleted.clear();
    }

    /// Adds those of the later changes whose keys lie in the given block.
    void add(KeyChanges later, CountTree.Block block) {
        later.created.stream().filter(block::contains).forEach(created::add);
        later.deleted.stream().filter(block::contains).forEach(deleted::add);
    }

    /// Returns the counts after these changes. Creations are applied first, so that no block's
    /// count is negative in between.
    CountTree applyTo(CountTree before) {
        CountTree after = before;
        int next = 0;
        while (next < created.size()) {
            // An entry's keys are sorted, so those of one block can share one copy of its path.
            int first = next++;
            CountTree.Block block = after.block(created.get(first));
            while (next < created.size() && block.contains(created.get(next))) {
                next++;
            }
            after = after.plus(created.get(first), next - first);
        }
        for (byte[] key : deleted) {
            after = after.without(key);
        }
        return after;
    }
}
