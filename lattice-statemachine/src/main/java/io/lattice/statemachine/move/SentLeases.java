package io.lattice.statemachine.move;

import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/// Remembers which leases of a keyspace a mover has sent, so that only the changed ones are sent
/// again. The pause of a move then depends on how many leases are renewed, and hardly on how many
/// exist. It keeps 24 bytes for each lease.
final class SentLeases {
    private static final int FIELDS = 3;

    /// The id, TTL and deadline of each lease, in the store's order.
    private long[] sent = new long[0];

    private int length;

    /// Receives a lease that the target does not have in this form.
    @FunctionalInterface
    interface Sink {
        /// Receives a lease. A TTL of 0 means that it no longer exists.
        void accept(long id, long ttlSeconds, long leftMs) throws IOException, InterruptedException;
    }

    /// Passes the differences between the leases in a view and those that were passed before.
    void passChanged(ReadView view, int keyspace, Sink sink)
            throws IOException, InterruptedException {
        long[] now = new long[Math.max(FIELDS, length)];
        int filled = 0;
        int at = 0;
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        try (Cursor stored =
                view.stored().passingCursor(Family.LEASES, lower, KeyCodec.keyspaceEnd(keyspace))) {
            for (; stored.valid(); stored.next()) {
                long id = KeyCodec.leaseOf(stored.key());
                LeaseRecord lease = LeaseRecord.decode(stored.value());
                for (; at < length && Long.compareUnsigned(sent[at], id) < 0; at += FIELDS) {
                    sink.accept(sent[at], 0, 0);
                }
                boolean known = at < length && sent[at] == id;
                if (!known
                        || sent[at + 1] != lease.ttlSeconds()
                        || sent[at + 2] != lease.deadlineMs()) {
                    sink.accept(id, lease.ttlSeconds(), leftMs(view, lease));
                }
                at += known ? FIELDS : 0;
                now = filled == now.length ? Arrays.copyOf(now, 2 * filled) : now;
                now[filled++] = id;
                now[filled++] = lease.ttlSeconds();
                now[filled++] = lease.deadlineMs();
            }
        }
        for (; at < length; at += FIELDS) {
            sink.accept(sent[at], 0, 0);
        }
        sent = now;
        length = filled;
    }

    /// Returns the time that a lease has left. Its holder was never promised more than the TTL.
    private static long leftMs(ReadView view, LeaseRecord lease) {
        return Math.clamp(
                lease.deadlineMs() - view.leaseClock().nowMs(),
                0,
                TimeUnit.SECONDS.toMillis(lease.ttlSeconds()));
    }
}
