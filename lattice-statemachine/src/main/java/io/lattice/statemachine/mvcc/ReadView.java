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

/// The whole store as of one applied log entry: counters and a snapshot of the data that belong together. Made once per entry
/// and shared by all its readers. Whoever got it from the store closes it exactly once, soon: it keeps old data from being
/// dropped. Any thread.
public final class ReadView implements AutoCloseable {
    private static final byte[] BEGINNING = new byte[0];

    private final StoreSnapshot snapshot;
    private final RecordCache records;
    private final StoreMetadata state;
    private final EntryCounts counts;

    /// Binds a state and the counts of its keys to the snapshot taken right after it was written; takes over the snapshot's first
    /// reference.
    public ReadView(
            StoreSnapshot snapshot, RecordCache records, StoreMetadata state, EntryCounts counts) {
        this.snapshot = snapshot;
        this.records = records;
        this.state = state;
        this.counts = counts;
    }

    /// Takes a reference for one more reader, unless the view is already gone.
    public boolean tryAcquire() {
        return snapshot.tryAcquire();
    }

    /// Gives the reference back.
    @Override
    public void close() {
        snapshot.release();
    }

    /// Index of the last log entry whose effect is seen here, -1 if none.
    public long appliedIndex() {
        return state.index();
    }

    /// Term of that entry.
    public long appliedTerm() {
        return state.term();
    }

    /// The newest revision of a keyspace.
    public long revision(int keyspace) {
        return state.keyspaces().get(keyspace).revision();
    }

    /// The compact revision of a keyspace, -1 if it was never compacted.
    public long compactRevision(int keyspace) {
        return state.keyspaces().get(keyspace).compactRevision();
    }

    /// The alarms of a keyspace that stand.
    public List<AlarmMember> alarms(int keyspace) {
        return state.keyspaces().get(keyspace).alarms();
    }

    /// The counters, alarms, users and roles of all keyspaces. Needs no reference to the view.
    public Keyspaces keyspaces() {
        return state.keyspaces();
    }

    /// The users and roles of a keyspace.
    public AuthState auth(int keyspace) {
        return state.keyspaces().get(keyspace).auth();
    }

    /// What the members published about themselves, by node id.
    public Map<String, PublishMember> members() {
        return state.members();
    }

    /// Who the members are, once they were changed.
    public AgreedMembers agreedMembers() {
        return state.agreedMembers();
    }

    /// What all members understand, see [io.lattice.statemachine.keyspace.FeatureLevel].
    public int featureLevel() {
        return state.featureLevel();
    }

    /// The time by which leases expire.
    public LeaseClock leaseClock() {
        return state.leaseClock();
    }

    /// Whether deletions are still to be written, which ticks to come do.
    public boolean isSweeping() {
        return !state.sweeps().isEmpty();
    }

    /// Whether counting many keys takes no longer than counting few; not so for a while after a start with many.
    public boolean knowsCounts() {
        return counts.tree() != null;
    }

    /// How many deletions of many keys are still being written.
    public int sweeps() {
        return state.sweeps().all().size();
    }

    /// What is stored, for families that this package has no form for. Good for as long as the view.
    public StoreReader stored() {
        return snapshot;
    }

    /// A reader of one keyspace, good for as long as the view.
    public KeyReader keyspace(int keyspace) {
        return new KeyspaceReader(state.keyspaces().get(keyspace));
    }

    /// The same for threads that may not wait for a disk, for newest records of single keys. It throws [NotInMemoryException]
    /// where it would have to read one, and for everything else.
    public KeyReader keyspaceInMemory(int keyspace) {
        return new InMemoryReader(state.keyspaces().get(keyspace));
    }

    /// Like [KeyReader#scan], but drives nothing out of the block cache.
    public void passKeys(KeyRange range, long revision, KeyReader.Sink sink) {
        boolean latest = revision >= revision(KeyCodec.keyspaceOf(range.lower()));
        try (PassingReader reader = snapshot.passing()) {
            var _ =
                    new VisibleKeys(reader, state.sweeps())
                            .scan(range, latest ? VisibleKeys.LATEST : revision, null, sink);
        }
    }

    /// Hands the changes of a keyspace with `fromMain` <= main revision <= `toMain` to the sink, in revision order, until it has
    /// enough. Of what a compaction freed, those are missing that the store has dropped by now, see [#droppedUpTo]. The stored
    /// changes don't go into the block cache.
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

    /// The revision up to which all that a compaction freed is gone from the store, -1 if there is none.
    public long droppedUpTo(int keyspace) {
        byte[] mark = snapshot.get(Family.META, KeyCodec.compacted(keyspace));
        if (mark == null) {
            return Revision.NEVER_COMPACTED;
        }
        long main = KeyCodec.getLong(mark, 0);
        // At the mark of one that is under way some may be left.
        return main == compactRevision(keyspace) ? main : main - 1;
    }

    /// Hands the changes of a keyspace with `fromMain` <= main revision <= `toMain` to the sink, in revision order, until it has
    /// enough. Changes below the compact revision may be missing.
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

    /// Like [#scanHistory] for the changes of one main revision, in parts.
    ///
    /// @param fromSub the first sub-revision of interest
    /// @param behind key of the change before that; empty if there is none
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
        /// Takes a change with its sub-revision, and says whether to go on.
        boolean accept(int sub, Change change);
    }

    /// Takes what is there for a revision, and says whether to go on.
    @FunctionalInterface
    private interface AtRevision {
        boolean accept(long main, int sub, byte[] found);
    }

    /// All events in their order.
    ///
    /// @param events on the first of interest that is stored, bounded behind `toMain`
    /// @param from the first revision of interest
    /// @param behind key of the change before that, if its main revision is begun; otherwise empty
    /// @param stored takes those that are stored
    /// @param toCome takes the keys whose deletion is still to be written
    private void scanEvents(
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

    /// Goes on to a revision; false if the sink had enough.
    private static boolean scanStored(Cursor events, Revision to, AtRevision stored) {
        while (events.valid()) {
            byte[] at = events.key();
            long main = KeyCodec.mainOfEvent(at);
            int sub = KeyCodec.subOfEvent(at);
            if (main > to.main() || (main == to.main() && sub >= to.sub())) {
                return true;
            }
            if (sub >= Sweeps.EARLY_SUB) {
                // Was told in its place.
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

    /// The record that the key of a change had at the main revision before it, null if it did not exist there or if that
    /// revision is compacted.
    public byte @Nullable [] recordBefore(Change change) {
        int keyspace = change.keyspace();
        if (change.isCreation() || change.revision() - 1 < compactRevision(keyspace)) {
            return null;
        }
        if (!change.namesPrevious()) {
            return StoredKeys.at(snapshot, change.key(), change.revision() - 1);
        }
        return StoredKeys.walk(
                snapshot,
                change.key(),
                new Revision(change.previousMain(), change.previousSub()),
                change.revision() - 1);
    }

    /// Receives the changes of a scan in revision order.
    @FunctionalInterface
    public interface ChangeSink {
        /// Takes a change: its `current` key and the record that it made, of which [RecordCodec#isTombstone(byte[])] tells a
        /// deletion. Says whether to go on.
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
            // What is stored is enough for the newest revision.
            long at = revision >= keyspace.revision() ? VisibleKeys.LATEST : revision;
            var _ = visible.scan(range, at, null, sink);
        }

        @Override
        public void scanHeaders(KeyRange range, KeyReader.Sink sink) {
            var _ = visible.scan(range, VisibleKeys.LATEST, _ -> {}, sink);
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

    /// See [#keyspaceInMemory].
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
        public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
            throw new NotInMemoryException();
        }

        @Override
        public void scanHeaders(KeyRange range, KeyReader.Sink sink) {
            throw new NotInMemoryException();
        }

        @Override
        public long count(KeyRange range, long revision) {
            throw new NotInMemoryException();
        }
    }
}
