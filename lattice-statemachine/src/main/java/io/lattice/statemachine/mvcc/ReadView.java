package io.lattice.statemachine.mvcc;

import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.count.EntryCounts;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.NotInMemoryException;
import io.lattice.statemachine.storage.PassingReader;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.StoreSnapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A consistent, read-only view of the whole store as of one applied log entry. It pairs a RocksDB
/// snapshot with the matching metadata, such as the revision of each keyspace (one tenant's keys).
///
/// One view is created per entry and is shared by all readers through reference counting. A caller
/// that obtains a view must close it exactly once, and promptly, because an open view keeps old
/// data from being removed. Any thread may use a view.
public final class ReadView implements AutoCloseable {
    private static final byte[] BEGINNING = new byte[0];

    private final StoreSnapshot snapshot;
    private final RecordCache records;
    private final StoreMetadata state;
    private final EntryCounts counts;

    /// Creates a view from a state, its key counts, and the snapshot taken right after the state
    /// was written. The view takes over the snapshot's initial reference.
    public ReadView(
            StoreSnapshot snapshot, RecordCache records, StoreMetadata state, EntryCounts counts) {
        this.snapshot = snapshot;
        this.records = records;
        this.state = state;
        this.counts = counts;
    }

    /// Acquires a reference for another reader. Returns false if the view has already been
    /// released.
    public boolean tryAcquire() {
        return snapshot.tryAcquire();
    }

    /// Releases one reference.
    @Override
    public void close() {
        snapshot.release();
    }

    /// Returns the index of the last log entry that this view reflects, or -1 if there is none.
    public long appliedIndex() {
        return state.index();
    }

    /// Returns the latest revision of a keyspace.
    public long revision(int keyspace) {
        return state.keyspaces().get(keyspace).revision();
    }

    /// Returns the compact revision of a keyspace, or -1 if it was never compacted.
    public long compactRevision(int keyspace) {
        return state.keyspaces().get(keyspace).compactRevision();
    }

    /// Returns the active alarms of a keyspace.
    public List<AlarmMember> alarms(int keyspace) {
        return state.keyspaces().get(keyspace).alarms();
    }

    /// Returns the revisions, alarms, users and roles of all keyspaces. The caller does not need to
    /// hold a reference to the view.
    public Keyspaces keyspaces() {
        return state.keyspaces();
    }

    /// Returns the users and roles of a keyspace.
    public AuthState auth(int keyspace) {
        return state.keyspaces().get(keyspace).auth();
    }

    /// Returns the attributes that members have published, by node id.
    public Map<String, PublishMember> members() {
        return state.members();
    }

    /// Returns the replicated member list, which is empty until the first membership change.
    public AgreedMembers agreedMembers() {
        return state.agreedMembers();
    }

    /// Returns the feature level that all members support. See
    /// [io.lattice.statemachine.keyspace.FeatureLevel].
    public int featureLevel() {
        return state.featureLevel();
    }

    /// Returns the clock by which leases expire.
    public LeaseClock leaseClock() {
        return state.leaseClock();
    }

    /// Returns whether any sweep (a large deletion that is written in steps) is unfinished. Later
    /// ticks of the lease clock drive the remaining steps.
    public boolean isSweeping() {
        return !state.sweeps().isEmpty();
    }

    /// Returns whether the in-memory key counts are ready, so that counting many keys is as fast as
    /// counting few. This is false for a while after a store with many keys is opened.
    public boolean knowsCounts() {
        return counts.tree() != null;
    }

    /// Returns the number of unfinished sweeps.
    public int sweeps() {
        return state.sweeps().all().size();
    }

    /// Returns raw access to the snapshot, for column families that this package does not decode.
    /// It is valid as long as the view is open.
    public StoreReader stored() {
        return snapshot;
    }

    /// Returns a reader for one keyspace. It is valid as long as the view is open.
    public KeyReader keyspace(int keyspace) {
        return new KeyspaceReader(state.keyspaces().get(keyspace));
    }

    /// Returns a reader for threads that must not block on disk I/O. It reads only the latest
    /// record of single keys. It throws [NotInMemoryException] if a read needs the disk, and for
    /// all other kinds of reads.
    public KeyReader keyspaceInMemory(int keyspace) {
        return new InMemoryReader(state.keyspaces().get(keyspace));
    }

    /// Opens a reader for long scans of a keyspace. The caller closes it before the view.
    public PassingScans passing(int keyspace) {
        return new PassingScans(this, snapshot.passing(), state.sweeps(), keyspace);
    }

    /// Scans like [KeyReader#scan], but evicts nothing from RocksDB's block cache.
    public void passKeys(KeyRange range, long revision, KeyReader.Sink sink) {
        long at = VisibleKeys.orLatest(revision, revision(KeyCodec.keyspaceOf(range.lower())));
        try (PassingReader reader = snapshot.passing()) {
            var _ = new VisibleKeys(reader, state.sweeps()).scan(range, at, RecordPart.WHOLE, sink);
        }
    }

    /// Passes a keyspace's changes from `fromMain` to `toMain` (both inclusive) to the sink in
    /// revision order, until the sink returns false. Compacted changes are missing if the store has
    /// already removed them; see [#droppedUpTo]. The scan does not add the events to the block
    /// cache.
    public void passChanges(int keyspace, long fromMain, long toMain, ChangeSink sink) {
        byte[] lower = KeyCodec.event(keyspace, fromMain, 0);
        byte[] upper = KeyCodec.event(keyspace, toMain + 1, 0);
        try (Cursor events = snapshot.passingCursor(Family.EVENTS, lower, upper)) {
            scanEvents(
                    events,
                    keyspace,
                    new Revision(fromMain, 0),
                    BEGINNING,
                    toMain,
                    (main, sub, event) ->
                            sink.accept(
                                    new Revision(main, sub),
                                    EventCodec.key(keyspace, event),
                                    EventCodec.record(event)),
                    (main, sub, key) ->
                            sink.accept(new Revision(main, sub), key, RecordCodec.TOMBSTONE));
        }
    }

    /// Returns the revision up to which all history freed by compaction has been removed from the
    /// store, or -1 if there is none.
    public long droppedUpTo(int keyspace) {
        byte[] mark = snapshot.get(Family.META, KeyCodec.compacted(keyspace));
        if (mark == null) {
            return Revision.NEVER_COMPACTED;
        }
        long main = KeyCodec.getLong(mark, 0);
        // While a compaction is in progress, some events at the marked revision may remain.
        return main == compactRevision(keyspace) ? main : main - 1;
    }

    /// Passes a keyspace's changes from `fromMain` to `toMain` (both inclusive) to the sink in
    /// revision order, until the sink returns false. Changes below the compact revision may be
    /// missing.
    public void scanHistory(int keyspace, long fromMain, long toMain, Predicate<Change> sink) {
        byte[] lower = KeyCodec.event(keyspace, fromMain, 0);
        byte[] upper = KeyCodec.event(keyspace, toMain + 1, 0);
        try (Cursor events = snapshot.cursor(Family.EVENTS, lower, upper)) {
            scanEvents(
                    events,
                    keyspace,
                    new Revision(fromMain, 0),
                    BEGINNING,
                    toMain,
                    (main, sub, event) -> sink.test(Change.ofEvent(keyspace, main, event)),
                    (main, sub, key) -> sink.test(Change.ofDeletion(main, key)));
        }
    }

    /// Scans the changes of one main revision like [#scanHistory], starting at a sub-revision so
    /// that a large revision can be read in parts.
    ///
    /// @param fromSub the first sub-revision to return
    /// @param behind the key of the change before `fromSub`, or empty if there is none
    public void scanRevision(
            int keyspace, long main, int fromSub, byte[] behind, RevisionSink sink) {
        byte[] lower = KeyCodec.event(keyspace, main, fromSub);
        byte[] upper = KeyCodec.event(keyspace, main + 1, 0);
        try (Cursor events = snapshot.cursor(Family.EVENTS, lower, upper)) {
            scanEvents(
                    events,
                    keyspace,
                    new Revision(main, fromSub),
                    behind,
                    main,
                    (at, sub, event) -> sink.accept(sub, Change.ofEvent(keyspace, at, event)),
                    (at, sub, key) -> sink.accept(sub, Change.ofDeletion(at, key)));
        }
    }

    /// Receives the changes of one main revision.
    @FunctionalInterface
    public interface RevisionSink {
        /// Receives a change with its sub-revision, and returns whether to continue.
        boolean accept(int sub, Change change);
    }

    /// Receives the stored event or the deleted key at one revision, and returns whether to
    /// continue.
    @FunctionalInterface
    interface AtRevision {
        boolean accept(long main, int sub, byte[] found);
    }

    /// Scans all events in revision order, including the deletions that sweeps have yet to write.
    ///
    /// @param events a cursor on the first stored event to return, bounded after `toMain`
    /// @param from the first revision to return
    /// @param behind the key of the preceding change if `from` is in the middle of a main revision,
    ///     otherwise empty
    /// @param stored receives the stored events
    /// @param toCome receives the keys whose deletion has not been written yet
    void scanEvents(
            Cursor events,
            int keyspace,
            Revision from,
            byte[] behind,
            long toMain,
            AtRevision stored,
            AtRevision toCome) {
        Sweeps sweeps = state.sweeps();
        for (int place = 0; place < sweeps.all().size(); place++) {
            Sweep sweep = sweeps.all().get(place);
            long main = sweep.getRevision();
            int next = sweep.getFirst() + sweep.getDeleted();
            int end = next + sweep.getLeft();
            boolean begun = main == from.main() && from.sub() > next;
            if (sweep.getKeyspace() != keyspace
                    || main < from.main()
                    || main > toMain
                    || (begun && from.sub() >= end)) {
                continue;
            }
            int[] sub = {begun ? from.sub() : next};
            byte[] first = begun ? Arrays.copyOf(behind, behind.length + 1) : BEGINNING;
            if (!scanStored(events, new Revision(main, sub[0]), stored)
                    || !new SweepKeys(snapshot, sweeps, place)
                            .scan(
                                    first,
                                    end - sub[0],
                                    (key, _, _) -> toCome.accept(main, sub[0]++, key))) {
                return;
            }
            events.seek(KeyCodec.event(keyspace, main, end));
        }
        var _ = scanStored(events, new Revision(Long.MAX_VALUE, 0), stored);
    }

    /// Scans the stored events before revision `to`. Returns false if the sink stopped the scan.
    private static boolean scanStored(Cursor events, Revision to, AtRevision stored) {
        while (events.valid()) {
            byte[] at = events.key();
            long main = KeyCodec.mainOfEvent(at);
            int sub = KeyCodec.subOfEvent(at);
            if (main > to.main() || (main == to.main() && sub >= to.sub())) {
                return true;
            }
            if (sub >= Sweeps.EARLY_SUB) {
                // An early deletion was already reported at its final sub-revision.
                events.seek(KeyCodec.event(KeyCodec.keyspaceOf(at), main + 1, 0));
                continue;
            }
            if (!stored.accept(main, sub, events.value())) {
                return false;
            }
            events.next();
        }
        return true;
    }

    /// Returns the record that the changed key had at the main revision before the change. Returns
    /// null if the key did not exist then, or if that revision is compacted.
    public byte @Nullable [] recordBefore(Change change) {
        return recordBefore(snapshot, change);
    }

    byte @Nullable [] recordBefore(StoreReader store, Change change) {
        int keyspace = change.keyspace();
        if (change.isCreation() || change.revision() - 1 < compactRevision(keyspace)) {
            return null;
        }
        // A transaction may have deleted and created the key already, which breaks the chain of its
        // events.
        if (!change.namesPrevious()
                || (change.isDeletion() && change.previousMain() == change.revision())) {
            return StoredKeys.at(store, change.key(), change.revision() - 1);
        }
        return StoredKeys.walk(
                store,
                change.key(),
                new Revision(change.previousMain(), change.previousSub()),
                change.revision() - 1);
    }

    /// Receives the changes of a scan in revision order.
    @FunctionalInterface
    public interface ChangeSink {
        /// Receives a change and returns whether to continue. The key is the keyspace id followed
        /// by the user key. For a deletion, the record satisfies [RecordCodec#isTombstone(byte[])].
        boolean accept(Revision revision, byte[] key, byte[] record);
    }

    /// Reads one keyspace of the view.
    private class KeyspaceReader implements KeyReader {
        private final Keyspace keyspace;
        private final VisibleKeys visible;

        KeyspaceReader(Keyspace keyspace) {
            this.keyspace = keyspace;
            this.visible = new VisibleKeys(snapshot, state.sweeps());
        }

        @Override
        public int keyspace() {
            return keyspace.id();
        }

        @Override
        public long revision() {
            return keyspace.revision();
        }

        @Override
        public long compactRevision() {
            return keyspace.compactRevision();
        }

        @Override
        public byte @Nullable [] get(byte[] key, long revision) {
            byte[] found =
                    revision >= keyspace.revision()
                            ? latest(key)
                            : StoredKeys.at(snapshot, key, revision);
            return found != null && state.sweeps().hide(key, found, revision) ? null : found;
        }

        private byte @Nullable [] latest(byte[] key) {
            byte[] known = records.find(key, state.index());
            if (known != null) {
                return known;
            }
            byte[] stored = stored(key);
            if (stored != null) {
                records.offer(key, stored, state.index());
            }
            return stored;
        }

        byte @Nullable [] stored(byte[] key) {
            return StoredKeys.latest(snapshot, key);
        }

        @Override
        public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
            scan(range, revision, RecordPart.WHOLE, sink);
        }

        @Override
        public void scanWithoutValues(KeyRange range, long revision, KeyReader.Sink sink) {
            scan(range, revision, RecordPart.STORED, sink);
        }

        @Override
        public void scanHeaders(KeyRange range, KeyReader.Sink sink) {
            scan(range, keyspace.revision(), RecordPart.HEADER, sink);
        }

        void scan(KeyRange range, long revision, RecordPart part, KeyReader.Sink sink) {
            long at = VisibleKeys.orLatest(revision, keyspace.revision());
            var _ = visible.scan(range, at, part, sink);
        }

        @Override
        public List<KeyRecord> withValues(List<KeyRecord> found) {
            return LiveRecords.whole(snapshot, found);
        }

        @Override
        public long count(KeyRange range, long revision) {
            if (range.isSingle()) {
                return get(range.lower(), revision) == null ? 0 : 1;
            }
            return new RangeCounter(snapshot, keyspace, state.sweeps(), counts)
                    .count(range, revision);
        }
    }

    /// A reader that serves only latest-revision lookups of single keys that need no disk I/O. See
    /// [#keyspaceInMemory].
    private final class InMemoryReader extends KeyspaceReader {
        InMemoryReader(Keyspace keyspace) {
            super(keyspace);
        }

        @Override
        public byte @Nullable [] get(byte[] key, long revision) {
            if (revision < revision()) {
                throw new NotInMemoryException();
            }
            return super.get(key, revision);
        }

        @Override
        byte @Nullable [] stored(byte[] key) {
            return LiveRecords.get(snapshot::getInMemory, key);
        }

        @Override
        void scan(KeyRange range, long revision, RecordPart part, KeyReader.Sink sink) {
            throw new NotInMemoryException();
        }

        @Override
        public long count(KeyRange range, long revision) {
            throw new NotInMemoryException();
        }
    }
}
