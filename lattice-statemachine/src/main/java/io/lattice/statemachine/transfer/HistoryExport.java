package io.lattice.statemachine.transfer;

import io.lattice.proto.history.Boundary;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.LeaseTtl;
import io.lattice.proto.history.TimeMark;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Passes the history of one keyspace in a view to a sink, with memory that does not depend on the
/// amount. The caller keeps the view open.
public final class HistoryExport {

    private final ReadView view;
    private final int keyspace;
    private final HistorySink sink;
    private final LeaseReader leases;
    private @Nullable TimeMark nextMark;

    /// Creates an export that passes nothing yet.
    public HistoryExport(ReadView view, int keyspace, HistorySink sink) {
        this.view = view;
        this.keyspace = keyspace;
        this.sink = sink;
        this.leases = new LeaseReader(view, keyspace);
    }

    /// Passes everything that an empty keyspace needs to become this one.
    public void all() throws IOException {
        changes(0);
        leases();
        end(view.auth(keyspace) != AuthState.EMPTY);
    }

    /// Passes the stored changes from a revision on, with their time marks. They are complete only
    /// above the revision up to which the store has removed compacted history.
    public void changes(long from) throws IOException {
        var _ = changes(from, view.revision(keyspace), true, () -> false);
    }

    /// Passes the changes of a range of revisions like [#changes(long)], but without the TTLs of
    /// their leases. Returns whether it has passed them all.
    ///
    /// @param to the last revision
    /// @param enough is asked between two revisions, and stops the export by returning true
    public boolean changesWithoutLeases(long from, long to, BooleanSupplier enough)
            throws IOException {
        return changes(from, to, false, enough);
    }

    private boolean changes(long from, long to, boolean withTtls, BooleanSupplier enough)
            throws IOException {
        long[] passed = {from};
        boolean[] whole = {true};
        try (TimeMarks marks = new TimeMarks(view.stored(), keyspace)) {
            nextMark = marks.from(from);
            view.passChanges(
                    keyspace,
                    from,
                    to,
                    (at, key, record) -> {
                        if (at.main() != passed[0] && enough.getAsBoolean()) {
                            whole[0] = false;
                            return false;
                        }
                        passed[0] = at.main();
                        try {
                            marksUpTo(marks, at.main());
                            change(at, key, record, withTtls);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                        return true;
                    });
            if (whole[0]) {
                marksUpTo(marks, to);
            }
            return whole[0];
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void marksUpTo(TimeMarks marks, long revision) throws IOException {
        while (nextMark != null && nextMark.getRevision() <= revision) {
            TimeMark mark = nextMark;
            sink.accept(HistoryRecord.newBuilder().setTime(mark).build());
            nextMark = marks.from(mark.getRevision() + 1);
        }
    }

    private void change(Revision at, byte[] key, byte[] record, boolean withTtl)
            throws IOException {
        KeyChange.Builder change = PortableChanges.of(at, key, record);
        LeaseReader.Status lease =
                withTtl && change.getLease() != 0 ? leases.find(change.getLease()) : null;
        if (lease != null) {
            change.setLeaseTtl(lease.grantedSeconds());
        }
        sink.accept(HistoryRecord.newBuilder().setChange(change).build());
    }

    private void leases() throws IOException {
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        byte[] upper = KeyCodec.keyspaceEnd(keyspace);
        try (Cursor stored = view.stored().passingCursor(Family.LEASES, lower, upper)) {
            for (; stored.valid(); stored.next()) {
                LeaseTtl.Builder lease =
                        LeaseTtl.newBuilder()
                                .setId(KeyCodec.leaseOf(stored.key()))
                                .setTtl(LeaseRecord.decode(stored.value()).ttlSeconds());
                sink.accept(HistoryRecord.newBuilder().setLease(lease).build());
            }
        }
    }

    /// Passes the boundary at the view's revision.
    ///
    /// @param withUsers whether the users and roles precede it
    public void end(boolean withUsers) throws IOException {
        if (withUsers) {
            sink.accept(
                    HistoryRecord.newBuilder()
                            .setUsers(UserRecords.record(view.auth(keyspace)))
                            .build());
        }
        sink.accept(boundary(view.revision(keyspace), view.compactRevision(keyspace)));
    }

    /// Returns the record that ends a history at a revision.
    public static HistoryRecord boundary(long revision, long compactRevision) {
        Boundary.Builder boundary =
                Boundary.newBuilder().setRevision(revision).setCompactRevision(compactRevision);
        return HistoryRecord.newBuilder().setBoundary(boundary).build();
    }
}
