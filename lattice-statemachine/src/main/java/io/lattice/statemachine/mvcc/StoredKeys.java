package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.DamagedStoreException;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads keys directly from the store, at the latest revision or at an older one. It uses three
/// column families: `current` holds each key's live record, `events` holds every change by
/// revision, and `versions` is a sparse index of each key's changes.
///
/// A key's record at revision R is its live record, unless that is newer than R. In that case the
/// read starts at the key's nearest later change that can be looked up by key. From there it walks
/// back through the events, each of which points to its predecessor. The live record, every
/// deletion and every [#STRIDE]th version can be looked up by key, which bounds the walk. For
/// example, with puts at revisions 2 to 40 and no deletion, a read at 9 starts at the 16th version,
/// which is at revision 17, and visits 17, 16, …, 10, 9.
///
/// A read at or above the compact revision is correct even while a compaction runs. All changes
/// after R are still stored, and so is the record that was live at R.
final class StoredKeys {
    /// One in this many versions of a key gets an entry in `versions`. A larger value makes puts
    /// cheaper, and reads of frequently changed keys at an old revision more expensive.
    static final int STRIDE = 16;

    /// The value of all `versions` entries.
    static final byte[] VERSION_ENTRY = new byte[0];

    /// The number of cursor steps to try before a seek, which costs as much as several steps.
    static final int STEPS_BEFORE_SEEK = 4;

    private StoredKeys() {}

    /// Returns whether a superseded record, given in full or as a header, has an entry in
    /// `versions`.
    static boolean isIndexed(byte[] record) {
        return RecordCodec.version(record) % STRIDE == 0;
    }

    static byte @Nullable [] latest(StoreReader store, byte[] key) {
        return LiveRecords.get(store::get, key);
    }

    static byte @Nullable [] latestHeader(StoreReader store, byte[] key) {
        return LiveRecords.header(store, key);
    }

    static byte @Nullable [] at(StoreReader store, byte[] key, long revision) {
        byte[] live = LiveRecords.get(store, key, revision);
        if (live != null && RecordCodec.modRevision(live) <= revision) {
            return live;
        }
        return supersededAt(store, key, live, revision);
    }

    /// Returns the record of a key at an older revision, or null if the key did not exist then.
    ///
    /// @param live the key's live record or its header, which is newer than the revision; null if
    ///     there is none
    static byte @Nullable [] supersededAt(
            StoreReader store, byte[] key, byte @Nullable [] live, long revision) {
        if (live != null
                && RecordCodec.createRevision(live) <= revision
                && RecordCodec.version(live) <= STRIDE) {
            // Nothing was indexed in between.
            return walk(store, key, revisionOf(live), revision);
        }
        try (Cursor versions =
                store.cursor(
                        Family.VERSIONS,
                        KeyCodec.versionsPrefix(key),
                        KeyCodec.behindVersions(key))) {
            Revision indexed = nextIndexed(versions, key, revision);
            if (indexed != null) {
                byte[] record = walk(store, key, indexed, revision);
                Revision early = record == null ? deletedEarly(versions, key, indexed) : null;
                return early == null ? record : walk(store, key, early, revision);
            }
        }
        return live == null ? null : walk(store, key, revisionOf(live), revision);
    }

    /// Returns the key's early deletion (see [Sweeps]) in the same main revision as `other`, or
    /// null. Such a deletion precedes `other` although its temporary sub-revision is higher. This
    /// matters if the key was created and deleted again after it.
    private static @Nullable Revision deletedEarly(Cursor versions, byte[] key, Revision other) {
        if (other.sub() >= Sweeps.EARLY_SUB) {
            return null;
        }
        versions.seek(KeyCodec.newestVersionAt(key, other.main()));
        Revision newest = versions.valid() ? indexedAt(versions.key(), key) : null;
        return newest != null && newest.main() == other.main() && newest.sub() >= Sweeps.EARLY_SUB
                ? newest
                : null;
    }

    private static Revision revisionOf(byte[] record) {
        return new Revision(RecordCodec.modRevision(record), RecordCodec.modSub(record));
    }

    /// Returns the key's earliest change after a main revision that has an entry in `versions`.
    private static @Nullable Revision nextIndexed(Cursor versions, byte[] key, long revision) {
        versions.seekForPrev(KeyCodec.newestVersionAt(key, revision));
        if (!versions.valid()) {
            return null;
        }
        return indexedAt(versions.key(), key);
    }

    private static @Nullable Revision indexedAt(byte[] found, byte[] key) {
        return startsWith(found, KeyCodec.versionsPrefix(key))
                ? new Revision(KeyCodec.mainOfVersion(found), KeyCodec.subOfVersion(found))
                : null;
    }

    /// Walks back from a change to the key's latest change at or before the revision, and returns
    /// its record. Returns null if the walk passes the key's creation. The key did not exist at the
    /// revision then, because a deletion in between would have been a nearer starting point.
    static byte @Nullable [] walk(StoreReader store, byte[] key, Revision from, long revision) {
        int keyspace = KeyCodec.keyspaceOf(key);
        long main = from.main();
        int sub = from.sub();
        while (main > revision) {
            byte[] event = eventAt(store::get, keyspace, main, sub);
            if (!EventCodec.hasPrevious(event)) {
                return null;
            }
            main = EventCodec.previousMain(event);
            sub = EventCodec.previousSub(event);
        }
        return EventCodec.record(eventAt(store::get, keyspace, main, sub));
    }

    static byte[] eventAt(LiveRecords.Lookup store, int keyspace, long main, int sub) {
        byte[] event = store.get(Family.EVENTS, KeyCodec.event(keyspace, main, sub));
        if (event == null) {
            throw missingEvent(main, sub);
        }
        return event;
    }

    static DamagedStoreException missingEvent(long main, int sub) {
        return new DamagedStoreException("the change at " + main + "." + sub + " is missing");
    }

    /// Scans the records of a range. Returns false if the sink stopped the scan.
    ///
    /// @param revision a main revision, or [VisibleKeys#LATEST]
    static boolean scan(
            StoreReader store,
            KeyRange range,
            long revision,
            RecordPart part,
            KeyReader.Sink sink) {
        if (range.isSingle()) {
            byte[] record = one(store, range.lower(), revision, part);
            return record == null || sink.accept(range.lower(), record);
        }
        if (range.isEmpty()) {
            return true;
        }
        try (Cursor live = store.cursor(Family.CURRENT, range.lower(), range.upper())) {
            if (revision == VisibleKeys.LATEST) {
                return scanLatest(store, live, part, sink);
            }
            try (Cursor versions =
                    store.cursor(Family.VERSIONS, range.versionsLower(), range.versionsUpper())) {
                return merge(store, live, versions, revision, part, sink);
            }
        }
    }

    private static byte @Nullable [] one(
            StoreReader store, byte[] key, long revision, RecordPart part) {
        if (revision != VisibleKeys.LATEST) {
            return at(store, key, revision);
        }
        return part instanceof RecordPart.Header ? latestHeader(store, key) : latest(store, key);
    }

    private static boolean scanLatest(
            StoreReader store, Cursor live, RecordPart part, KeyReader.Sink sink) {
        for (; live.valid(); live.next()) {
            if (!sink.accept(live.key(), part.read(store, live, VisibleKeys.LATEST))) {
                return false;
            }
        }
        return true;
    }

    static long countLatest(StoreReader store, KeyRange range) {
        if (range.isSingle()) {
            return latestHeader(store, range.lower()) == null ? 0 : 1;
        }
        if (range.isEmpty()) {
            return 0;
        }
        long count = 0;
        try (Cursor live = store.cursor(Family.CURRENT, range.lower(), range.upper())) {
            while (live.valid()) {
                count++;
                live.next();
            }
        }
        return count;
    }

    /// Merges the keys of `current` and `versions`. Together they cover all keys, because a key
    /// that existed at an older revision either is still live or has a deletion in `versions`. For
    /// a key that is no longer live, the latest entry is its deletion.
    private static boolean merge(
            StoreReader store,
            Cursor live,
            Cursor versions,
            long revision,
            RecordPart part,
            KeyReader.Sink sink) {
        byte[] liveKey = live.valid() ? live.key() : null;
        byte[] versionedKey = keyOf(versions);
        while (liveKey != null || versionedKey != null) {
            int order = compare(liveKey, versionedKey);
            byte[] key = order <= 0 ? liveKey : versionedKey;
            byte[] record = null;
            if (order <= 0) {
                record = part.read(store, live, revision);
            }
            boolean wasGone = order > 0 && KeyCodec.mainOfVersion(versions.key()) <= revision;
            if (key != null && !wasGone && (record == null || since(record, part) > revision)) {
                record = supersededAt(store, key, record, revision);
            }
            if (order >= 0) {
                skip(versions, versionedKey);
                versionedKey = keyOf(versions);
            }
            if (order <= 0) {
                live.next();
                liveKey = live.valid() ? live.key() : null;
            }
            if (key != null && !(record == null ? sink.skip(key) : sink.accept(key, record))) {
                return false;
            }
        }
        return true;
    }

    /// Returns the revision since which the record has existed, or its key if a header suffices.
    private static long since(byte[] record, RecordPart part) {
        return part instanceof RecordPart.Header
                ? RecordCodec.createRevision(record)
                : RecordCodec.modRevision(record);
    }

    private static int compare(byte @Nullable [] liveKey, byte @Nullable [] versionedKey) {
        if (liveKey == null) {
            return 1;
        }
        return versionedKey == null ? -1 : Arrays.compareUnsigned(liveKey, versionedKey);
    }

    private static byte @Nullable [] keyOf(Cursor versions) {
        return versions.valid() ? KeyCodec.currentOfVersion(versions.key()) : null;
    }

    /// Moves the cursor, which is on a version of the key, to the next key.
    private static void skip(Cursor versions, byte @Nullable [] key) {
        if (key == null) {
            return;
        }
        byte[] prefix = KeyCodec.versionsPrefix(key);
        for (int step = 0; step < STEPS_BEFORE_SEEK; step++) {
            if (!versions.valid() || !startsWith(versions.key(), prefix)) {
                return;
            }
            versions.next();
        }
        if (versions.valid() && startsWith(versions.key(), prefix)) {
            versions.seek(KeyCodec.behindVersions(key));
        }
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length
                && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }
}
