package io.lattice.statemachine.mvcc;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of one key that the log entry being applied has read or changed. It holds the key's
/// record before the entry, its current record, and the intermediate versions and tombstones that
/// the entry created. There can be several of those, because one entry can hold many commands that
/// change the same key.
///
/// Often only the header of the record before the entry is loaded (revisions, version and lease,
/// but no value). That is enough to supersede it.
final class PendingKey {
    /// An intermediate version of the key: a record that was superseded within the log entry, or a
    /// tombstone.
    private static final class Past {
        private final long main;
        private final byte[] record;

        Past(long main, byte[] record) {
            this.main = main;
            this.record = record;
        }
    }

    /// The state of a key before a change, saved so that an aborted transaction can roll it back.
    static final class Undo {
        private final PendingKey key;
        private final boolean changed;
        private final byte @Nullable [] made;
        private final int pastSize;

        private Undo(PendingKey key) {
            this.key = key;
            this.changed = key.changed;
            this.made = key.made;
            this.pastSize = key.past.size();
        }

        void run() {
            key.changed = changed;
            key.made = made;
            while (key.past.size() > pastSize) {
                key.past.removeLast();
            }
        }
    }

    private final byte[] key;
    private byte @Nullable [] stored;
    private boolean storedWithValue;
    private boolean changed;
    private byte @Nullable [] made;
    private List<Past> past = List.of();

    /// Creates the state of an unchanged key.
    ///
    /// @param stored the header of the live record in the store, or null if there is none
    PendingKey(byte[] key, byte @Nullable [] stored) {
        this.key = key;
        this.stored = stored;
        this.storedWithValue = stored == null;
    }

    byte[] key() {
        return key;
    }

    /// Returns whether only the header of the stored record is loaded.
    boolean lacksStoredValue() {
        return !storedWithValue;
    }

    /// Returns whether only the header of the live record is loaded.
    boolean lacksLiveValue() {
        return !storedWithValue && !changed;
    }

    /// Replaces the header of the stored record with the full record.
    void fillStored(byte[] record) {
        stored = record;
        storedWithValue = true;
    }

    /// Releases the value of the stored record and keeps only its header.
    void dropStoredValue() {
        if (stored != null && storedWithValue) {
            stored = RecordCodec.headerOf(stored);
            storedWithValue = false;
        }
    }

    /// Returns the stored record from before the entry, or its header.
    byte @Nullable [] stored() {
        return stored;
    }

    /// Returns the live record after the entry's changes so far, or its header.
    byte @Nullable [] live() {
        return changed ? made : stored;
    }

    boolean isChanged() {
        return changed;
    }

    /// Supersedes the live record. A null record is a deletion.
    void change(byte @Nullable [] record, long main) {
        if (made != null) {
            remember(RecordCodec.modRevision(made), made);
        }
        if (record == null) {
            remember(main, RecordCodec.TOMBSTONE);
        }
        made = record;
        changed = true;
    }

    /// Returns an action that restores the key to its current state.
    Undo undo() {
        return new Undo(this);
    }

    /// Returns the latest record or tombstone (an empty array) that the entry itself wrote at or
    /// before a revision. Returns null if there is none, in which case the store must be read.
    byte @Nullable [] madeAt(long revision) {
        if (made != null && RecordCodec.modRevision(made) <= revision) {
            return made;
        }
        for (int i = past.size() - 1; i >= 0; i--) {
            Past candidate = past.get(i);
            if (candidate.main <= revision) {
                return candidate.record;
            }
        }
        return null;
    }

    private void remember(long main, byte[] record) {
        if (past.isEmpty()) {
            past = new ArrayList<>(2);
        }
        past.add(new Past(main, record));
    }
}
