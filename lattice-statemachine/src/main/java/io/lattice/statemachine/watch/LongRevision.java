package io.lattice.statemachine.watch;

import io.lattice.statemachine.mvcc.ReadView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads the events of a revision that is too large for one watch response, such as the deletion of
/// very many keys, and returns them in fragments.
///
/// All fragments for one watcher are returned before those for the next. A client reassembles
/// fragments only if no other response comes between them, and so sees the revision as a whole.
///
/// Used by one thread at a time. Reading may block on disk I/O.
public final class LongRevision {
    /// The size of events and their previous key-values at which a fragment ends.
    private static final long PART_BYTES_MAX = CatchUpPass.BYTES_MAX;

    private static final byte[] NOTHING = new byte[0];

    private final CatchUp catchUp;
    private final long revision;

    /// The watchers that still need the revision; null until the affected watchers are determined.
    private @Nullable ArrayDeque<Watcher> waiting;

    private boolean overtaken;
    private int nextSub;
    private byte[] lastKey = NOTHING;

    LongRevision(CatchUp catchUp, long revision) {
        this.catchUp = catchUp;
        this.revision = revision;
    }

    /// One fragment of the revision's events for one watcher.
    ///
    /// @param more whether more fragments follow for the same watcher
    public record Part(EventBatch batch, boolean more) {}

    /// Reads the next fragment. Returns null if none is left or the revision has been compacted.
    public @Nullable Part next(ReadView view) {
        if (revision < view.compactRevision(catchUp.keyspace())) {
            overtaken = true;
            return null;
        }
        ArrayDeque<Watcher> left = waiting;
        if (left == null) {
            left = new ArrayDeque<>(concerned(view));
            waiting = left;
        }
        return left.isEmpty() ? null : next(view, left.getFirst());
    }

    private Set<Watcher> concerned(ReadView view) {
        RangeIndex<Watcher> index = new RangeIndex<>();
        int[] others = {0};
        for (CatchUp.Pending pending : catchUp.pending()) {
            if (pending.from() <= revision) {
                index.add(pending.watcher().range(), pending.watcher());
                others[0]++;
            }
        }
        Set<Watcher> concerned = new LinkedHashSet<>();
        view.scanRevision(
                catchUp.keyspace(),
                revision,
                0,
                NOTHING,
                (sub, change) -> {
                    index.match(
                            change.key(),
                            watcher -> {
                                if (watcher.wants(change) && concerned.add(watcher)) {
                                    others[0]--;
                                }
                            });
                    return others[0] > 0;
                });
        return concerned;
    }

    private Part next(ReadView view, Watcher watcher) {
        List<WatchEvent> events = new ArrayList<>();
        long[] bytes = {0};
        boolean[] more = {false};
        view.scanRevision(
                catchUp.keyspace(),
                revision,
                nextSub,
                lastKey,
                (sub, change) -> {
                    if (watcher.range().contains(change.key()) && watcher.wants(change)) {
                        if (bytes[0] >= PART_BYTES_MAX) {
                            more[0] = true;
                            return false;
                        }
                        WatchEvent event = new WatchEvent(change);
                        events.add(event);
                        bytes[0] += event.weight();
                        if (watcher.wantsPrevious()) {
                            bytes[0] += event.previous(view).length;
                        }
                    }
                    nextSub = sub + 1;
                    lastKey = change.key();
                    return true;
                });
        if (!more[0]) {
            leave();
        }
        return new Part(new EventBatch(watcher, events, revision, false), more[0]);
    }

    /// Goes on to the next watcher.
    private void leave() {
        if (waiting != null) {
            waiting.remove();
        }
        nextSub = 0;
        lastKey = NOTHING;
    }

    /// Skips the remaining fragments of a watcher that has been cancelled.
    ///
    /// @param part the fragment returned last, which belongs to that watcher
    public void drop(Part part) {
        if (part.more()) {
            leave();
        }
    }

    /// Returns the progress of the catch-up. Call it once no fragments are left.
    public CatchUp.Result result() {
        return new CatchUp.Result(
                catchUp, List.of(), overtaken ? revision - 1 : revision, List.of(), 0, null);
    }
}
