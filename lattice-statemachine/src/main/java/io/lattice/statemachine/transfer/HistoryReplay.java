package io.lattice.statemachine.transfer;

import io.lattice.proto.history.Boundary;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.TimeMark;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/// Continues a restored keyspace with later records, in a store that is not serving yet. No time
/// passes there, so no lease can end and shift the revisions.
public final class HistoryReplay implements HistorySink {

    /// The TTL of a lease that ended before any of its keys was exported.
    public static final long UNKNOWN_TTL_SECONDS = 2;

    private final HistoryWriter writer;
    private final HistoryOrder order;
    private Keyspace state;

    /// Creates a replay after the history that a writer has received so far.
    ///
    /// @param start the state of the keyspace after that history
    public HistoryReplay(HistoryWriter writer, Keyspace start) {
        this.writer = writer;
        this.state = start;
        this.order =
                new HistoryOrder(
                        new Revision(start.revision(), Integer.MAX_VALUE), start.revision());
    }

    @Override
    public void accept(HistoryRecord record) throws IOException {
        if (!order.accepts(record)) {
            throw new IOException(
                    "a record after revision "
                            + state.revision()
                            + " is out of order or malformed");
        }
        switch (record.getKindCase()) {
            case CHANGE -> change(record.getChange());
            case TIME -> time(record.getTime());
            case LEASE -> lease(record.getLease().getId(), record.getLease().getTtl());
            case USERS -> state = state.withAuth(UserRecords.state(record.getUsers()));
            case BOUNDARY -> {
                Boundary boundary = record.getBoundary();
                long compacted = Math.max(state.compactRevision(), boundary.getCompactRevision());
                state = state.atRevision(boundary.getRevision()).compactedAt(compacted);
            }
            case KIND_NOT_SET ->
                    throw new IllegalStateException(
                            "internal error: a record of the imported history is empty");
        }
    }

    private void change(KeyChange change) {
        Revision at = PortableChanges.revision(change);
        if (change.getDeleted()) {
            writer.delete(at, change.getKey());
        } else {
            writer.put(
                    at,
                    change.getKey(),
                    change.getCreateRevision(),
                    change.getVersion(),
                    change.getLease(),
                    change.getValue());
        }
        if (change.getLeaseTtl() > 0) {
            lease(change.getLease(), change.getLeaseTtl());
        }
        state = state.atRevision(at.main());
    }

    private void time(TimeMark mark) {
        if (mark.getSecond() > state.markedSecond()) {
            writer.putTime(mark);
            state = state.markedAt(mark.getSecond());
        }
    }

    private void lease(long id, long ttlSeconds) {
        long deadlineMs = LeaseClock.START.deadlineMs(TimeUnit.SECONDS.toMillis(ttlSeconds));
        writer.putLease(id, new LeaseRecord(ttlSeconds, deadlineMs).encode());
    }

    /// Keeps exactly the leases that live keys name, and returns the state of the keyspace. Records
    /// do not say when a lease ended, so one without keys may have been revoked long ago.
    public Keyspace end() {
        StoreReader store = writer.written();
        int keyspace = state.id();
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        byte[] upper = KeyCodec.keyspaceEnd(keyspace);
        try (Cursor leases = store.passingCursor(Family.LEASES, lower, upper);
                Cursor keys = store.passingCursor(Family.LEASE_KEYS, lower, upper)) {
            while (leases.valid() || keys.valid()) {
                int order = compare(leases, keys);
                if (order < 0) {
                    writer.dropLease(KeyCodec.leaseOf(leases.key()));
                } else {
                    long named = KeyCodec.leaseOf(keys.key());
                    if (order > 0) {
                        lease(named, UNKNOWN_TTL_SECONDS);
                    }
                    keys.seek(KeyCodec.leaseKeysEnd(keyspace, named));
                }
                if (order <= 0) {
                    leases.next();
                }
            }
        }
        return state;
    }

    /// Compares the leases at two cursors. A cursor at its end comes last.
    private static int compare(Cursor one, Cursor other) {
        if (!one.valid() || !other.valid()) {
            return one.valid() ? -1 : 1;
        }
        return Long.compareUnsigned(KeyCodec.leaseOf(one.key()), KeyCodec.leaseOf(other.key()));
    }
}
