package io.lattice.statemachine.watch;

import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;

/// One watch on a key or key range within a watch stream. It tracks the next revision to deliver
/// and whether the watch is synced, which means that it receives events as they are applied and
/// need not catch up from past events. Used only by the stream's thread, which also owns the
/// [Subscriber].
public final class Watcher {
    private final Spec spec;
    private final long createdAt;
    private long next;
    private boolean inStep;
    private boolean resumed;
    private boolean open = true;

    /// The parameters of a watch, as requested by the client.
    ///
    /// @param id the watch id within its stream
    /// @param range the watched keys; not empty
    /// @param startRevision the first revision to deliver, or 0 to start with the next change; not
    ///     negative
    /// @param wantsPrevious whether events include the previous key-value (`prev_kv`)
    /// @param skipsPuts whether put events are filtered out
    /// @param skipsDeletions whether delete events are filtered out
    public record Spec(
            long id,
            KeyRange range,
            long startRevision,
            boolean wantsPrevious,
            boolean skipsPuts,
            boolean skipsDeletions) {
        public Spec {
            if (startRevision < 0 || range.isEmpty()) {
                throw new IllegalArgumentException(
                        "internal error: a watch needs a range and a revision >= 0");
            }
        }
    }

    /// Creates a watcher.
    ///
    /// @param createdAt the revision at creation; a watcher without a start revision starts after
    ///     it
    Watcher(Spec spec, long createdAt) {
        this.spec = spec;
        this.createdAt = createdAt;
        this.next = spec.startRevision() == 0 ? createdAt + 1 : spec.startRevision();
    }

    public Spec spec() {
        return spec;
    }

    public long id() {
        return spec.id();
    }

    public KeyRange range() {
        return spec.range();
    }

    /// Returns the requested start revision, or 0 if the watch starts with the next change.
    public long startRevision() {
        return spec.startRevision();
    }

    /// Notes that this watcher continues one that has had all events before the start revision.
    public void markResumed() {
        resumed = true;
    }

    /// Returns the lowest revision that may be reported as this watcher's progress.
    long firstProgress() {
        return spec.startRevision() - (resumed ? 1 : 0);
    }

    public boolean wantsPrevious() {
        return spec.wantsPrevious();
    }

    /// Returns the newest revision when this watcher was created. A watcher without a start
    /// revision receives exactly the events after this revision.
    public long createdAt() {
        return createdAt;
    }

    /// Returns false once the watcher was cancelled, including because of compaction. Nothing may
    /// be sent for it after that.
    public boolean isOpen() {
        return open;
    }

    /// Returns whether the watcher is synced: it receives changes as they are applied, rather than
    /// catching up from past events.
    public boolean isInStep() {
        return inStep;
    }

    /// Returns the lowest revision that may be delivered to this watcher.
    long next() {
        return next;
    }

    void movedTo(long revision) {
        next = Math.max(next, revision);
    }

    /// Makes the watcher unsynced and rewinds it, so that events from a revision on are delivered
    /// again.
    void returnTo(long revision) {
        next = revision;
        inStep = false;
    }

    void joined() {
        inStep = true;
    }

    void closed() {
        open = false;
    }

    boolean wants(Change change) {
        return change.isDeletion() ? !spec.skipsDeletions() : !spec.skipsPuts();
    }

    boolean filters() {
        return spec.skipsPuts() || spec.skipsDeletions();
    }
}
