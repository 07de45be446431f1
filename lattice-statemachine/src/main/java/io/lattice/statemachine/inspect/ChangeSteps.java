package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.storage.KeyCodec;
import org.jspecify.annotations.Nullable;

/// Passes the changes of a key range on for as long as a page's budget lasts, and remembers where the
/// next page begins.
///
/// A position within a deletion that is still being written has to name a key. If the client may not
/// read that key, the position stays behind, and the scan catches up as the deletion is written.
final class ChangeSteps implements PassingScans.ChangeSink {
    private final InspectedView page;
    private final KeyRange range;
    private final Sink sink;
    private long main;
    private int sub;
    private ByteString behind;
    private boolean stopped;

    /// Receives the changes of the range.
    interface Sink {
        void accept(Change change);

        /// Called before the budget is asked about the first change of a later revision.
        default void revisionEnded() {}
    }

    private ChangeSteps(InspectedView page, KeyRange range, ScanPosition from, Sink sink) {
        this.page = page;
        this.range = range;
        this.sink = sink;
        this.main = from.getRevision();
        this.sub = from.getSub();
        this.behind = from.getKey();
    }

    /// Scans the changes that are not compacted, from a position up to the revision that is read.
    ///
    /// @return where the next page begins, or null at the end
    static @Nullable ScanPosition scan(
            InspectedView page,
            PassingScans scans,
            KeyRange range,
            ScanRevisions revisions,
            ScanPosition from,
            Sink sink) {
        ScanPosition start =
                from.getRevision() > revisions.getOldest()
                        ? from
                        : ScanPosition.newBuilder().setRevision(revisions.getOldest() + 1).build();
        if (!start.getKey().isEmpty()) {
            // With a forged key, the client could search for the names of other keys.
            page.requireReadable(start.getKey());
        }
        if (start.getRevision() > revisions.getRead()) {
            return null;
        }
        ChangeSteps steps = new ChangeSteps(page, range, start, sink);
        scans.changes(
                new Revision(start.getRevision(), start.getSub()),
                KeyCodec.current(page.keyspace(), start.getKey()),
                revisions.getRead(),
                steps);
        sink.revisionEnded();
        return steps.stopped
                ? ScanPosition.newBuilder()
                        .setSnapshot(revisions.getRead())
                        .setRevision(steps.main)
                        .setSub(steps.sub)
                        .setKey(steps.behind)
                        .build()
                : null;
    }

    @Override
    public boolean accept(int changeSub, Change change, boolean written) {
        if (change.revision() != main) {
            sink.revisionEnded();
            main = change.revision();
            sub = 0;
            behind = ByteString.EMPTY;
        }
        if (!page.budget().admits()) {
            stopped = true;
            return false;
        }
        if (range.contains(change.key())) {
            sink.accept(change);
        }
        if (written || page.mayRead(change.userKey())) {
            sub = changeSub + 1;
            behind = written ? ByteString.EMPTY : change.userKey();
        }
        return true;
    }
}
