package io.lattice.statemachine.transfer;

import io.lattice.proto.history.Boundary;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.txn.RequestChecks;

/// Checks that records are well-formed and continue a history. They come from outside, and a store
/// that took them unchecked could not be read.
public final class HistoryOrder {

    private Revision last;
    private long revision;

    /// Creates the check for the records after a given place.
    ///
    /// @param last the position after which the next change must come
    /// @param revision the latest revision of the history so far
    public HistoryOrder(Revision last, long revision) {
        this.last = last;
        this.revision = revision;
    }

    /// Returns whether a record may come next, and moves past it if so.
    public boolean accepts(HistoryRecord record) {
        return switch (record.getKindCase()) {
            case CHANGE -> accepts(record.getChange());
            case TIME ->
                    record.getTime().getRevision() > Revision.EMPTY
                            && record.getTime().getSecond() > 0;
            case LEASE -> isLease(record.getLease().getId(), record.getLease().getTtl());
            case USERS -> record.getUsers().getRevision() > 0;
            case BOUNDARY -> accepts(record.getBoundary());
            case KIND_NOT_SET -> false;
        };
    }

    private boolean accepts(KeyChange change) {
        Revision at = PortableChanges.revision(change);
        if (!PortableChanges.isValid(change)
                || at.compareTo(last) <= 0
                || (change.getLeaseTtl() != 0
                        && !isLease(change.getLease(), change.getLeaseTtl()))) {
            return false;
        }
        last = at;
        revision = at.main();
        return true;
    }

    private boolean accepts(Boundary boundary) {
        if (boundary.getRevision() < revision
                || boundary.getRevision() > Revision.RESTORED_MAX
                || boundary.getCompactRevision() > boundary.getRevision()) {
            return false;
        }
        revision = boundary.getRevision();
        last = new Revision(revision, Integer.MAX_VALUE);
        return true;
    }

    private static boolean isLease(long id, long ttlSeconds) {
        return id != 0 && ttlSeconds > 0 && ttlSeconds <= RequestChecks.LEASE_TTL_SECONDS_MAX;
    }
}
