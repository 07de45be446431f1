package io.lattice.statemachine.watch;

import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import org.jspecify.annotations.Nullable;

/// A watch event for one change of a key, ready to be sent to watchers. An event for a change that
/// was just applied is shared by all streams that send it. An event that is read from the store's
/// history belongs to one stream.
///
/// The first stream that needs the event's protobuf encoding computes it, and the result is cached.
/// The previous key-value (`prev_kv`) is also cached once it has been read. Thread-safe.
public final class WatchEvent {
    /// Heap overhead of an event: this object, the change, array headers and its queue slots.
    private static final int OVERHEAD_BYTES = 160;

    private static final byte[] NOTHING = new byte[0];

    private final Change change;
    private byte @Nullable [] encoded;
    private byte @Nullable [] previous;
    private @Nullable RecentEvents charged;
    private int chargedBytes;

    WatchEvent(Change change) {
        this.change = change;
    }

    /// Returns the change that this event reports.
    public Change change() {
        return change;
    }

    /// Returns the main revision of the change.
    public long revision() {
        return change.revision();
    }

    /// Returns the encoded `mvccpb.Event` without the previous key-value. The caller must not
    /// modify the array.
    public synchronized byte[] encoded() {
        if (encoded == null) {
            encoded = Event.newBuilder().setType(type()).setKv(keyValue()).build().toByteArray();
            charge(encoded.length);
        }
        return encoded;
    }

    private Event.EventType type() {
        return change.isDeletion() ? Event.EventType.DELETE : Event.EventType.PUT;
    }

    private KeyValue keyValue() {
        return change.isDeletion()
                ? KeyValue.newBuilder()
                        .setKey(change.userKey())
                        .setModRevision(change.revision())
                        .build()
                : RecordCodec.toKeyValue(change.key(), change.record());
    }

    /// Returns the encoded `prev_kv` field, to be appended to [#encoded()]. It is empty if the key
    /// did not exist before the event's revision, or if that revision is compacted. The caller must
    /// not modify the array.
    ///
    /// @param view a snapshot of the store that includes the event
    public byte[] previous(ReadView view) {
        if (knowsPrevious()) {
            return previous();
        }
        // Read outside the monitor, which the hub takes while it holds its own lock. Two threads
        // may both read the record.
        byte[] record = view.recordBefore(change);
        byte[] read =
                record == null
                        ? NOTHING
                        : Event.newBuilder()
                                .setPrevKv(RecordCodec.toKeyValue(change.key(), record))
                                .build()
                                .toByteArray();
        return keep(read);
    }

    private synchronized byte[] keep(byte[] read) {
        if (previous == null) {
            previous = read;
            charge(read.length);
        }
        return previous;
    }

    /// Returns the same as [#previous(ReadView)] without reading the store. Requires
    /// [#knowsPrevious()] to be true.
    public synchronized byte[] previous() {
        if (previous == null) {
            if (!change.isCreation()) {
                throw new IllegalStateException("internal error: the previous record was not read");
            }
            previous = NOTHING;
        }
        return previous;
    }

    /// Returns whether the previous key-value is available without reading the store.
    public synchronized boolean knowsPrevious() {
        return previous != null || change.isCreation();
    }

    /// Returns the event's size in memory, in bytes, excluding cached encodings.
    int weight() {
        return OVERHEAD_BYTES + change.bytes();
    }

    /// Returns the event's approximate size in bytes, including the previous key-value if it was
    /// read.
    public synchronized int heldBytes() {
        return weight() + (previous == null ? 0 : previous.length);
    }

    /// Charges this event's memory to `events`, including encodings that are cached later.
    synchronized void enter(RecentEvents events) {
        charged = events;
        chargedBytes = weight();
        events.charge(chargedBytes);
    }

    /// Removes this event's charge from the buffer of recent events, which has dropped it.
    synchronized void leave() {
        if (charged != null) {
            charged.charge(-chargedBytes);
            charged = null;
        }
    }

    private void charge(int bytes) {
        if (charged != null) {
            chargedBytes += bytes;
            charged.charge(bytes);
        }
    }
}
