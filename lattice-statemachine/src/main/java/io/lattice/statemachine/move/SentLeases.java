package io.lattice.statemachine.move;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.lease.LeaseChanges;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Sends all leases of a keyspace once, and afterwards only the changed ones. The pause of a move
/// then depends on how many leases are renewed, and not on how many exist.
final class SentLeases implements AutoCloseable {
    private final int keyspace;
    private final LeaseChanges changes;
    private boolean sentAll;

    /// Receives a lease that the target may not have in this form.
    @FunctionalInterface
    interface Sink {
        /// Receives a lease. A TTL of 0 means that it no longer exists.
        void accept(long id, long ttlSeconds, long leftMs) throws IOException, InterruptedException;
    }

    /// Starts to follow the leases. The store must apply a further command before the first view
    /// is taken; see [LeaseChanges].
    SentLeases(StateStore store, int keyspace) {
        this.keyspace = keyspace;
        this.changes = store.followLeases(keyspace);
    }

    /// Passes the leases in a view of that store that differ from those that were passed before.
    void passChanged(ReadView view, Sink sink) throws IOException, InterruptedException {
        List<Long> changed = changes.take(view.appliedIndex());
        if (!sentAll) {
            passAll(view, sink);
            sentAll = true;
            return;
        }
        for (long id : changed) {
            byte[] stored = view.stored().get(Family.LEASES, KeyCodec.lease(keyspace, id));
            if (stored == null) {
                sink.accept(id, 0, 0);
            } else {
                pass(view, id, LeaseRecord.decode(stored), sink);
            }
        }
    }

    private void passAll(ReadView view, Sink sink) throws IOException, InterruptedException {
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        try (Cursor stored =
                view.stored().passingCursor(Family.LEASES, lower, KeyCodec.keyspaceEnd(keyspace))) {
            for (; stored.valid(); stored.next()) {
                pass(
                        view,
                        KeyCodec.leaseOf(stored.key()),
                        LeaseRecord.decode(stored.value()),
                        sink);
            }
        }
    }

    /// Passes a lease with the time that it has left. Its holder was never promised more than the TTL.
    private static void pass(ReadView view, long id, LeaseRecord lease, Sink sink)
            throws IOException, InterruptedException {
        long leftMs = lease.deadlineMs() - view.leaseClock().nowMs();
        sink.accept(
                id,
                lease.ttlSeconds(),
                Math.clamp(leftMs, 0, TimeUnit.SECONDS.toMillis(lease.ttlSeconds())));
    }

    @Override
    public void close() {
        changes.close();
    }
}
