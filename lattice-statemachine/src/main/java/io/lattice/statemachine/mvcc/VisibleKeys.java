package io.lattice.statemachine.mvcc;

import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Reads keys from the store as if all unfinished [Sweeps] were complete. A sweep is a large
/// deletion that takes effect at once but is written to the store in steps.
///
/// In the part of a range that a sweep has not reached, the only visible keys are those that were
/// put after the deletion. They are found through a separate list, so that a read does not have to
/// step through the deleted records.
final class VisibleKeys {
    /// The revision to pass for reading the latest state.
    static final long LATEST = Long.MAX_VALUE;

    private final StoreReader store;
    private final Sweeps sweeps;

    VisibleKeys(StoreReader store, Sweeps sweeps) {
        this.store = store;
        this.sweeps = sweeps;
    }

    /// Returns the revision to pass for a read at `revision`. For the newest revision, the live
    /// records suffice and no history is read.
    static long orLatest(long revision, long newest) {
        return revision >= newest ? LATEST : revision;
    }

    /// Scans the visible records of a range. Returns false if the sink stopped the scan.
    boolean scan(KeyRange range, long revision, RecordPart part, KeyReader.Sink sink) {
        if (!sweeps.concern(KeyCodec.keyspaceOf(range.lower()))) {
            return StoredKeys.scan(store, range, revision, part, sink);
        }
        KeyReader.Sink shown =
                new KeyReader.Sink() {
                    @Override
                    public boolean accept(byte[] key, byte[] record) {
                        return sweeps.hide(key, record, revision)
                                ? sink.skip(key)
                                : sink.accept(key, record);
                    }

                    @Override
                    public boolean skip(byte[] key) {
                        return sink.skip(key);
                    }
                };
        return scan(sweeps.all().size(), range, revision, part, shown);
    }

    /// Scans a range, skipping the parts that sweeps have not reached.
    ///
    /// @param places the number of sweeps, oldest first, that may affect the range
    private boolean scan(
            int places, KeyRange range, long revision, RecordPart part, KeyReader.Sink sink) {
        Unreached unreached = firstUnreached(places, range, revision);
        if (unreached == null) {
            return StoredKeys.scan(store, range, revision, part, sink);
        }
        return scan(unreached.place, unreached.before(range), revision, part, sink)
                && scanWritten(unreached, revision, part, sink)
                && scan(unreached.place, unreached.behind(range), revision, part, sink);
    }

    /// The part of a key range that a sweep has not reached yet, with the index of that sweep.
    private record Unreached(int place, KeyRange left) {
        KeyRange before(KeyRange range) {
            return KeyRange.between(range.lower(), left.lower());
        }

        KeyRange behind(KeyRange range) {
            return KeyRange.between(left.upper(), range.upper());
        }
    }

    /// Returns the unreached part of the newest matching sweep, which leaves the fewest keys
    /// visible.
    private @Nullable Unreached firstUnreached(int places, KeyRange range, long revision) {
        if (range.isSingle() || range.isEmpty()) {
            return null;
        }
        int keyspace = KeyCodec.keyspaceOf(range.lower());
        for (int place = places - 1; place >= 0; place--) {
            KeyRange left =
                    sweeps.all().get(place).getKeyspace() == keyspace
                            ? sweeps.leftWithin(place, range, revision)
                            : null;
            if (left != null) {
                return new Unreached(place, left);
            }
        }
        return null;
    }

    private boolean scanWritten(
            Unreached unreached, long revision, RecordPart part, KeyReader.Sink sink) {
        try (Cursor written = openWritten(unreached)) {
            while (written.valid()) {
                byte[] key = KeyCodec.currentOfSwept(written.key());
                if (!StoredKeys.scan(store, KeyRange.single(key), revision, part, sink)) {
                    return false;
                }
                written.next();
            }
        }
        return true;
    }

    private Cursor openWritten(Unreached unreached) {
        Sweep sweep = sweeps.all().get(unreached.place);
        return store.cursor(
                Family.META,
                SweepKeys.writtenAgain(sweep, unreached.left.lower()),
                SweepKeys.writtenAgain(sweep, unreached.left.upper()));
    }

    /// Passes the keys attached to a lease to the sink in key order, until the sink returns false.
    ///
    /// @param stored the number of keys stored for the lease, including those that a sweep has yet
    ///     to remove; it keeps the scan from reading past the last one
    void scanAttached(int keyspace, long lease, int stored, Predicate<byte[]> sink) {
        boolean all = !sweeps.concern(keyspace);
        byte[] first = KeyCodec.keyspaceStart(keyspace);
        byte[] end = KeyCodec.leaseKeysEnd(keyspace, lease);
        try (Cursor keys = store.cursor(Family.LEASE_KEYS, KeyCodec.lease(keyspace, lease), end);
                AscendingLookups lookups =
                        new AscendingLookups(store, first, KeyCodec.keyspaceEnd(keyspace))) {
            for (int i = 0; i < stored; i++) {
                if (i > 0) {
                    keys.next();
                }
                byte[] key = KeyCodec.currentOfLeaseKey(keys.key());
                byte[] header = all ? null : lookups.latest(key);
                boolean gone = header != null && sweeps.hide(key, header, LATEST);
                if (!gone && !sink.test(key)) {
                    return;
                }
            }
        }
    }

    /// Returns the number of stored live records that no sweep up to a revision has deleted.
    ///
    /// @param range an interval, not a single key
    /// @param revision a revision that is not below that of the store
    /// @param stored counts all stored records of an interval
    long count(KeyRange range, long revision, ToLongFunction<KeyRange> stored) {
        return sweeps.concern(KeyCodec.keyspaceOf(range.lower()))
                ? count(sweeps.all().size(), range, revision, stored)
                : stored.applyAsLong(range);
    }

    private long count(int places, KeyRange range, long revision, ToLongFunction<KeyRange> stored) {
        if (range.isEmpty()) {
            return 0;
        }
        Unreached unreached = firstUnreached(places, range, revision);
        if (unreached == null) {
            return stored.applyAsLong(range) - countLeftOfLeases(range, revision);
        }
        return count(unreached.place, unreached.before(range), revision, stored)
                + countWritten(unreached, revision)
                + count(unreached.place, unreached.behind(range), revision, stored);
    }

    private long countWritten(Unreached unreached, long revision) {
        long[] count = {0};
        var _ =
                scanWritten(
                        unreached,
                        LATEST,
                        RecordPart.HEADER,
                        (key, header) -> {
                            count[0] += sweeps.hide(key, header, revision) ? 0 : 1;
                            return true;
                        });
        return count[0];
    }

    /// Returns the number of records in a range that remain from revoked leases. A lease's keys may
    /// lie anywhere, so they have to be scanned.
    ///
    /// The number of keys that a sweep has left does not bound the scan. If the entry being applied
    /// changed a key of the lease and then revoked it, that number omits the key, whose record is
    /// still stored.
    private long countLeftOfLeases(KeyRange range, long revision) {
        int keyspace = KeyCodec.keyspaceOf(range.lower());
        long[] count = {0};
        for (int place = 0; place < sweeps.all().size(); place++) {
            Sweep sweep = sweeps.all().get(place);
            if (sweep.getKeyspace() == keyspace
                    && sweep.getUpper().isEmpty()
                    && sweep.getRevision() <= revision) {
                var _ =
                        new SweepKeys(store, sweeps, place)
                                .scan(
                                        range.lower(),
                                        Integer.MAX_VALUE,
                                        (key, header, _) -> {
                                            boolean within = range.contains(key);
                                            count[0] += within && header != null ? 1 : 0;
                                            return within;
                                        });
            }
        }
        return count[0];
    }
}
