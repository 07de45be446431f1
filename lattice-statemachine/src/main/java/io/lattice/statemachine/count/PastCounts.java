package io.lattice.statemachine.count;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A cache of key counts at recently requested older revisions, per keyspace (one tenant's keys).
/// It serves paginated lists, where a client requests every page at the revision of the first page.
///
/// The cache is bounded and evicts the least recently used entry first. It is thread-safe.
public final class PastCounts {
    /// The limit on blocks in all cached trees. A block takes about 40 bytes if no trees share it.
    private static final int BLOCKS_MAX = 1 << 20;

    /// The minimum weight of one tree in blocks, which limits the cache to 1,024 trees.
    private static final int BLOCKS_MIN = 1 << 10;

    private record At(int keyspace, long revision) {}

    private final Map<At, CountTree> kept = new LinkedHashMap<>(16, 0.75f, true);
    private long blocks;

    /// Returns the counts at a revision, or null if they are not cached. They are valid only for
    /// keys of the given keyspace.
    public synchronized @Nullable CountTree find(int keyspace, long revision) {
        return kept.get(new At(keyspace, revision));
    }

    /// Caches the counts at a revision.
    public synchronized void keep(int keyspace, long revision, CountTree tree) {
        CountTree before = kept.put(new At(keyspace, revision), tree);
        blocks += weight(tree) - (before == null ? 0 : weight(before));
        Iterator<CountTree> eldest = kept.values().iterator();
        while (blocks > BLOCKS_MAX && kept.size() > 1) {
            blocks -= weight(eldest.next());
            eldest.remove();
        }
    }

    /// Evicts the counts of revisions that a compaction at `revision` has made unreadable.
    public synchronized void compacted(int keyspace, long revision) {
        Iterator<Map.Entry<At, CountTree>> all = kept.entrySet().iterator();
        while (all.hasNext()) {
            Map.Entry<At, CountTree> one = all.next();
            if (one.getKey().keyspace == keyspace && one.getKey().revision < revision) {
                blocks -= weight(one.getValue());
                all.remove();
            }
        }
    }

    private static long weight(CountTree tree) {
        return Math.max(tree.blocks(), BLOCKS_MIN);
    }
}
