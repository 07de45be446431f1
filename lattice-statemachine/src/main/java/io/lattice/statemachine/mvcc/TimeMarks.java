package io.lattice.statemachine.mvcc;

import io.lattice.proto.history.TimeMark;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads when the revisions of a keyspace were made. A time mark is stored for the keyspace's first
/// revision in each second of the leader's clock. The revisions up to the next mark belong to the
/// same second. Both the revisions and the seconds of the marks increase.
///
/// One thread owns an instance, and closes it before it releases the store.
public final class TimeMarks implements AutoCloseable {

    /// How far the clocks of two machines may differ.
    private static final long SKEW_SECONDS = 60;

    private final int keyspace;
    private final Cursor marks;

    /// Opens the marks of a keyspace.
    public TimeMarks(StoreReader store, int keyspace) {
        this.keyspace = keyspace;
        this.marks =
                store.passingCursor(
                        Family.META,
                        KeyCodec.timeMark(keyspace, 0),
                        KeyCodec.keyspaceEnd(keyspace));
    }

    static void put(WriteBuffer buffer, int keyspace, long revision, long second) {
        KeyspaceRecords.putCounter(buffer, KeyCodec.timeMark(keyspace, revision), second);
    }

    /// Returns whether a mark comes from a clock that had jumped ahead. Marks never go backwards,
    /// so the revisions from that mark on may have been made at any time since.
    public static boolean isFuture(long markedSecond, long nowSecond) {
        return markedSecond > nowSecond + SKEW_SECONDS;
    }

    /// Returns the first mark at or after a revision, or null if there is none.
    public @Nullable TimeMark from(long revision) {
        marks.seek(KeyCodec.timeMark(keyspace, revision));
        return current();
    }

    /// Returns the mark that covers a revision, or null if the revision precedes all marks.
    public @Nullable TimeMark of(long revision) {
        byte[] first = KeyCodec.timeMark(keyspace, 0);
        marks.seekForPrev(KeyCodec.timeMark(keyspace, revision));
        return marks.valid() && Arrays.compareUnsigned(marks.key(), first) >= 0 ? current() : null;
    }

    /// Returns the revision that the keyspace had when a second began, or 0 if no mark is older
    /// than that second.
    ///
    /// @param newest the latest revision of the keyspace
    public long revisionAt(long second, long newest) {
        TimeMark first = from(0);
        if (first == null || first.getSecond() >= second) {
            return 0;
        }
        long made = first.getRevision();
        long notMade = newest + 1;
        while (notMade - made > 1) {
            long middle = made + (notMade - made) / 2;
            TimeMark mark = of(middle);
            if (mark != null && mark.getSecond() < second) {
                made = middle;
            } else {
                notMade = middle;
            }
        }
        return made;
    }

    /// Adds to a batch the deletion of the marks that cover only revisions below `to`.
    ///
    /// @param from a revision below which that was done before
    void drop(WriteBuffer buffer, long from, long to) {
        TimeMark covering = of(from);
        TimeMark last = covering != null ? covering : from(from);
        while (last != null) {
            marks.next();
            TimeMark next = current();
            if (next == null || next.getRevision() > to) {
                return;
            }
            buffer.delete(Family.META, KeyCodec.timeMark(keyspace, last.getRevision()));
            last = next;
        }
    }

    private @Nullable TimeMark current() {
        return marks.valid()
                ? TimeMark.newBuilder()
                        .setRevision(KeyCodec.revisionOfTimeMark(marks.key()))
                        .setSecond(KeyspaceRecords.counter("time mark", marks.value()))
                        .build()
                : null;
    }

    @Override
    public void close() {
        marks.close();
    }
}
