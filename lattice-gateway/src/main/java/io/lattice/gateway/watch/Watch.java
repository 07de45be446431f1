package io.lattice.gateway.watch;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.statemachine.inspect.Prefixes;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.watch.Watcher;

/// The state that a watch stream keeps for one watcher: its fragment and progress options, and how
/// much it counts against the tenant's watcher limit. Used only on the stream's event loop.
final class Watch {
    private final Watcher watcher;
    private final boolean fragments;
    private final boolean notifies;
    private final int places;
    private boolean due = true;

    /// Creates the state for a watcher.
    ///
    /// @param fragments whether responses may be split into fragments
    /// @param notifies whether the client wants periodic progress notifications
    /// @param places how many watchers this one counts as against the tenant's limit
    Watch(Watcher watcher, boolean fragments, boolean notifies, int places) {
        this.places = places;
        this.watcher = watcher;
        this.fragments = fragments;
        this.notifies = notifies;
    }

    Watcher watcher() {
        return watcher;
    }

    int places() {
        return places;
    }

    boolean wantsFragments() {
        return fragments;
    }

    /// Returns the first watched key.
    ByteString key() {
        return RecordCodec.userKey(watcher.range().lower());
    }

    /// Returns the end of the watched range, as in a create request.
    ByteString rangeEnd() {
        if (watcher.range().isSingle()) {
            return ByteString.EMPTY;
        }
        ByteString end = RecordCodec.userKey(watcher.range().upper());
        return end.isEmpty() ? Prefixes.end(end) : end;
    }

    /// Returns the request that creates this watch on another stream.
    WatchRequest resumeAt(long revision) {
        Watcher.Spec spec = watcher.spec();
        WatchCreateRequest.Builder create =
                WatchCreateRequest.newBuilder()
                        .setWatchId(spec.id())
                        .setKey(key())
                        .setRangeEnd(rangeEnd())
                        .setStartRevision(revision)
                        .setPrevKv(spec.wantsPrevious())
                        .setFragment(fragments)
                        .setProgressNotify(notifies);
        if (spec.skipsPuts()) {
            create.addFilters(FilterType.NOPUT);
        }
        if (spec.skipsDeletions()) {
            create.addFilters(FilterType.NODELETE);
        }
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    /// Records that events were sent, so that the next progress notification is skipped.
    void hadEvents() {
        due = false;
    }

    /// Returns whether a progress notification is due, and starts the next interval. Must be called
    /// once per interval.
    boolean takeDue() {
        boolean was = due;
        due = true;
        return was && notifies && watcher.isOpen();
    }
}
