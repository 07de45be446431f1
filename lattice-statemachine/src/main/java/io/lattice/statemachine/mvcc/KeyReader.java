package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the keys of one keyspace (one tenant's keys) at a given revision. Keys are passed as
/// `current` keys: the keyspace id followed by the user key. Results are records in the format of
/// [RecordCodec].
///
/// Callers must validate the revision first. Below [#compactRevision()] the result is undefined.
public interface KeyReader {
    /// Returns the id of the keyspace that this reader reads.
    int keyspace();

    /// Returns the latest revision that this reader sees.
    long revision();

    /// Returns the oldest readable revision, or -1 if the keyspace was never compacted.
    long compactRevision();

    /// Returns the record of a key at a main revision, or null if the key did not exist then.
    byte @Nullable [] get(byte[] key, long revision);

    /// Returns whether a key has, at a main revision, the value that a change gave it.
    default boolean isLive(Revision change, byte[] key, long revision) {
        byte[] live = get(key, revision);
        return live != null
                && RecordCodec.modRevision(live) == change.main()
                && RecordCodec.modSub(live) == change.sub();
    }

    /// Returns the latest record of a key, or null, for a caller that needs only the header. The
    /// value may be missing.
    default byte @Nullable [] header(byte[] key) {
        return get(key, revision());
    }

    /// Passes the records that exist at a main revision to the sink in key order, until the sink
    /// returns false.
    void scan(KeyRange range, long revision, Sink sink);

    /// Scans like [#scan], but may omit the values that take a further lookup. Such a record
    /// supports [RecordCodec#valueBytes] and the accessors of its header. [#withValues] completes it.
    default void scanWithoutValues(KeyRange range, long revision, Sink sink) {
        scan(range, revision, sink);
    }

    /// Completes the records that [#scanWithoutValues] has found, and keeps their order.
    default List<KeyRecord> withValues(List<KeyRecord> found) {
        return found;
    }

    /// Scans the newest records for a caller that needs only their headers: values may be missing.
    default void scanHeaders(KeyRange range, Sink sink) {
        scan(range, revision(), sink);
    }

    /// Returns the exact number of keys of a range that exist at a main revision.
    long count(KeyRange range, long revision);

    /// Receives the records of a scan in key order.
    @FunctionalInterface
    interface Sink {
        /// Receives a `current` key and its record, and returns whether to continue the scan. The
        /// sink owns both arrays afterwards.
        boolean accept(byte[] key, byte[] record);

        /// Receives a stored key that does not exist at the revision, and returns whether to
        /// continue. A scan may pass any number of such keys between two records. Only the readers
        /// of a [ReadView] call this.
        default boolean skip(byte[] key) {
            return true;
        }
    }
}
