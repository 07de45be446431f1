package io.lattice.statemachine.watch;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request to read past events for the unsynced watchers of one watch stream. A watcher is
/// unsynced while it is behind the newest revision, and synced while it receives events as they are
/// applied. The request lists the watchers and the range of revisions to read.
///
/// @param keyspace the keyspace (one tenant's key-value store) whose changes are read
/// @param pending the watchers that must catch up; not empty
/// @param from the lowest revision that one of them needs
/// @param to the newest revision when this request was created
/// @param includesInStep whether the stream's synced watchers are included too, because the whole
///     stream has fallen behind
public record CatchUp(
        int keyspace, List<Pending> pending, long from, long to, boolean includesInStep) {
    /// A watcher and the first revision that it needs.
    public record Pending(Watcher watcher, long from) {}

    /// The result of one bounded catch-up pass over the history.
    ///
    /// @param catchUp the request that the pass served
    /// @param batches the events found, in the order in which to send them
    /// @param reached the revision up to which all events were found
    /// @param expired the watchers that need a compacted revision
    /// @param compactRevision the oldest revision that is still available
    /// @param next a reader for the revision after `reached` if that is too large for one pass,
    ///     otherwise null
    public record Result(
            CatchUp catchUp,
            List<EventBatch> batches,
            long reached,
            List<Watcher> expired,
            long compactRevision,
            @Nullable LongRevision next) {}
}
