package io.lattice.statemachine.mvcc;

import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.count.CountTree;
import io.lattice.statemachine.count.EntryCounts;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Counts the keys in ranges of one keyspace (one tenant's keys). It uses a [CountTree], which
/// holds the key count of each block of adjacent keys. Only the parts of the range in its first and
/// last block have to be scanned.
///
/// For an older revision, it derives a tree from the latest one by undoing the changes since that
/// revision. It caches that tree, because the next page of a paginated list requests the same
/// revision. It scans the keys directly until the first tree has been built after startup. For an
/// older revision, it also scans if the range has few keys or there are too many changes to undo.
final class RangeCounter {
    /// At least this many keys are scanned before a tree for an older revision is built.
    private static final int SCANNED_MIN = 1_000;

    /// The limit on revisions to undo plus keys that sweeps (large deletions that are written in
    /// steps) have yet to remove. Beyond it, scanning the keys is cheaper than replaying the
    /// changes.
    private static final long CHANGES_MAX = 4_000_000;

    /// One key is scanned per this many changes before a tree is built. More changes make the tree
    /// more expensive to build, but later pages may reuse it.
    private static final int CHANGES_PER_KEY = 64;

    private static final int CROWDED_KEYS = 8 * CountTree.BLOCK_KEYS;

    /// The number of bytes to read of each event. For most events this includes the whole key.
    private static final int CHANGE_HEAD_BYTES = 256;

    private final StoreReader store;
    private final Keyspace keyspace;
    private final Sweeps sweeps;
    private final VisibleKeys visible;
    private final EntryCounts counts;

    /// Creates a counter for one keyspace.
    ///
    /// @param keyspace the state of the keyspace in the store
    /// @param sweeps the unfinished sweeps, whose keys are excluded even if they are still stored
    /// @param counts the counts of all records in the store
    RangeCounter(StoreReader store, Keyspace keyspace, Sweeps sweeps, EntryCounts counts) {
        this.store = store;
        this.keyspace = keyspace;
        this.sweeps = sweeps;
        this.visible = new VisibleKeys(store, sweeps);
        this.counts = counts;
    }

    /// Returns the exact number of keys of an interval that exist at a main revision.
    long count(KeyRange range, long revision) {
        if (range.isEmpty()) {
            return 0;
        }
        // Keys of revoked leases are scattered among the others, so a tree without them is worth
        // caching.
        return revision >= keyspace.revision() && !sweeps.concernLeases(keyspace.id())
                ? countNewest(range, revision)
                : countAt(range, Math.min(revision, keyspace.revision()));
    }

    /// Returns the number of live records stored for an interval, excluding those that sweeps have
    /// deleted up to a revision.
    ///
    /// @param revision a revision that is not below that of the keyspace
    long countNewest(KeyRange range, long revision) {
        return visible.count(range, revision, this::countStored);
    }

    /// Returns the number of stored records, including those that a sweep has yet to remove.
    private long countStored(KeyRange range) {
        CountTree newest = counts.tree();
        if (newest == null || range.isEmpty()) {
            return StoredKeys.countLatest(store, range);
        }
        return newest.count(
                range.lower(),
                range.upper(),
                (lower, upper) -> StoredKeys.countLatest(store, KeyRange.between(lower, upper)));
    }

    private long countAt(KeyRange range, long at) {
        CountTree then = counts.past().find(keyspace.id(), at);
        if (then == null) {
            CountTree newest = counts.tree();
            long changes = keyspace.revision() - at + sweeps.leftAt(keyspace.id(), at);
            if (newest == null || changes > CHANGES_MAX) {
                return scan(range, at, Long.MAX_VALUE);
            }
            long enough = Math.max(SCANNED_MIN, changes / CHANGES_PER_KEY);
            long scanned = scan(range, at, enough);
            if (scanned < enough) {
                return scanned;
            }
            then = takenBack(newest, at);
        }
        CountTree roomy = divided(divided(then, range.lower(), at), range.upper(), at);
        counts.past().keep(keyspace.id(), at, roomy);
        return roomy.count(
                range.lower(),
                range.upper(),
                (lower, upper) -> scan(KeyRange.between(lower, upper), at, Long.MAX_VALUE));
    }

    /// Counts keys one by one, and stops at `enough`.
    private long scan(KeyRange range, long revision, long enough) {
        long[] found = {0};
        scanKeys(range, revision, (key, header) -> ++found[0] < enough);
        return found[0];
    }

    private void scanKeys(KeyRange range, long revision, KeyReader.Sink sink) {
        long at = VisibleKeys.orLatest(revision, keyspace.revision());
        var _ = visible.scan(range, at, RecordPart.HEADER, sink);
    }

    /// Builds the counts at an older revision, valid for this keyspace only. All events after that
    /// revision are still stored, regardless of compaction.
    private CountTree takenBack(CountTree newest, long revision) {
        int id = keyspace.id();
        CountTree then = newest;
        byte[] lower = KeyCodec.event(id, revision + 1, 0);
        byte[] upper = KeyCodec.event(id, keyspace.revision() + 1, 0);
        try (Cursor events = store.passingCursor(Family.EVENTS, lower, upper)) {
            while (events.valid()) {
                byte[] event = events.valueStart(CHANGE_HEAD_BYTES);
                boolean deletion = EventCodec.isDeletion(event);
                if (deletion || !EventCodec.hasPrevious(event)) {
                    byte[] whole = EventCodec.hasKey(event) ? event : events.value();
                    then = then.plus(EventCodec.key(id, whole), deletion ? 1 : -1);
                }
                events.next();
            }
        }
        for (int place = 0; place < sweeps.all().size(); place++) {
            Sweep sweep = sweeps.all().get(place);
            if (sweep.getKeyspace() == id && sweep.getRevision() <= revision) {
                then = withoutLeft(then, place);
            }
        }
        return then;
    }

    /// Subtracts the records that a sweep has yet to remove. Keys that were deleted early (see
    /// [Sweeps]) have no such record.
    private CountTree withoutLeft(CountTree then, int place) {
        CountTree[] tree = {then};
        CountTree.Block[] block = {then.block(KeyCodec.keyspaceStart(keyspace.id()))};
        int[] left = {0};
        var _ =
                new SweepKeys(store, sweeps, place)
                        .scan((key, header, _) -> {
                            byte[] end = block[0].to();
                            if (end != null && Arrays.compareUnsigned(key, end) >= 0) {
                                tree[0] = tree[0].plus(block[0].from(), -left[0]);
                                left[0] = 0;
                                block[0] = then.block(key);
                            }
                            left[0] += header != null ? 1 : 0;
                            return true;
                        });
        return tree[0].plus(block[0].from(), -left[0]);
    }

    /// Splits the block that contains a key, if the block had many more keys at the revision than
    /// it has in the latest state.
    private CountTree divided(CountTree then, byte[] key, long revision) {
        CountTree.Block block = then.block(key);
        if (block.keys() <= CROWDED_KEYS) {
            return then;
        }
        KeyRange all = KeyRange.all(keyspace.id());
        byte[] from = later(block.from(), all.lower());
        byte[] to = block.to() == null ? all.upper() : earlier(block.to(), all.upper());
        List<CountTree.Start> starts = new ArrayList<>();
        int[] found = {0};
        int[] inBlock = {0};
        byte[][] previous = {from};
        scanKeys(
                KeyRange.between(from, to),
                revision,
                (live, header) -> {
                    byte[] boundary =
                            inBlock[0] < CountTree.BLOCK_KEYS
                                    ? null
                                    : CountTree.boundary(previous[0], live);
                    if (boundary != null) {
                        starts.add(new CountTree.Start(boundary, inBlock[0]));
                        inBlock[0] = 0;
                    }
                    previous[0] = live;
                    inBlock[0]++;
                    found[0]++;
                    return true;
                });
        return then.divide(from, starts, found[0], true);
    }

    private static byte[] later(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) >= 0 ? one : other;
    }

    private static byte[] earlier(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) <= 0 ? one : other;
    }
}
