package io.lattice.statemachine.watch;

import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import java.util.ArrayDeque;
import java.util.List;

/// Remembers which revisions the newest log entries have made, also in keyspaces without a watch
/// stream. A watch starts at the log position at which its request arrived, and further entries may
/// be applied before its stream subscribes. All methods require the lock of the [WatchHub].
final class RecentEntries {
    /// Limit for all keyspaces together. A watch that needs an evicted entry starts after it.
    private static final int ENTRIES_MAX = 256;

    /// A log entry that has changed the keys of a keyspace.
    ///
    /// @param before the keyspace's revision before the entry
    record Entry(int keyspace, long index, long before) {}

    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    /// Records an applied entry.
    void add(long index, Keyspaces before, Keyspaces after) {
        after.forEachChanged(before, (old, now) -> add(index, old, now));
    }

    private void add(long index, Keyspace old, Keyspace now) {
        if (!now.isServing() || !now.residence().equals(old.residence())) {
            // An import or a move adds revisions that were acknowledged long ago.
            entries.removeIf(entry -> entry.keyspace == now.id());
        } else if (now.revision() > old.revision()) {
            if (entries.size() == ENTRIES_MAX) {
                entries.removeFirst();
            }
            entries.addLast(new Entry(now.id(), index, old.revision()));
        }
    }

    /// Returns a keyspace's entries in log order, except those that compaction has reached.
    List<Entry> of(Keyspace keyspace) {
        return entries.stream()
                .filter(entry ->
                        entry.keyspace == keyspace.id()
                                && entry.before >= keyspace.compactRevision())
                .toList();
    }

    void clear() {
        entries.clear();
    }
}
