package io.lattice.cli.backup.undo;

import io.lattice.cli.client.EtcdException;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Groups items into transactions within a cluster's limits, which a client cannot ask for.
///
/// A batch that the cluster refuses is sent again in halves. That isolates an item that is at fault,
/// so that it does not block the others. If a limit was the reason, later batches are smaller too.
final class Batches<T> {
    /// By default, a transaction may have 128 operations, and a nested transaction needs one of them.
    private int itemsMax = 127;

    /// By default, a request may have 1.5 MiB. An item above this size is sent alone.
    private long bytesMax = 1 << 20;

    private final Sender<T> sender;

    /// Sends the batches.
    interface Sender<T> {
        /// Returns about how many bytes an item adds to a request.
        int bytes(T item);

        /// Sends a batch. Sending its items again must be harmless.
        ///
        /// @return what is left to do once the cluster has accepted the batch
        Conclusion send(List<T> batch) throws IOException, InterruptedException;

        /// Handles an item that the cluster refuses even alone.
        default void refused(T item, EtcdException refusal) throws IOException {
            throw refusal;
        }
    }

    /// Work that must not be repeated.
    @FunctionalInterface
    interface Conclusion {
        void run() throws IOException, InterruptedException;
    }

    Batches(Sender<T> sender) {
        this.sender = sender;
    }

    /// Sends all items in order.
    void sendAll(Sequence<T> items) throws IOException, InterruptedException {
        List<T> batch = new ArrayList<>();
        long bytes = 0;
        for (T item = items.next(); item != null; item = items.next()) {
            int size = sender.bytes(item);
            if (!batch.isEmpty() && (batch.size() >= itemsMax || bytes + size > bytesMax)) {
                send(batch);
                batch.clear();
                bytes = 0;
            }
            batch.add(item);
            bytes += size;
        }
        if (!batch.isEmpty()) {
            send(batch);
        }
    }

    private void send(List<T> batch) throws IOException, InterruptedException {
        Conclusion conclusion;
        try {
            conclusion = sender.send(batch);
        } catch (EtcdException e) {
            if (e.isTransient()) {
                // The client has retried for as long as that makes sense.
                throw e;
            }
            if (batch.size() == 1) {
                sender.refused(batch.getFirst(), e);
            } else {
                sendHalves(batch, e);
            }
            return;
        }
        conclusion.run();
    }

    private void sendHalves(List<T> batch, EtcdException refusal)
            throws IOException, InterruptedException {
        int half = batch.size() / 2;
        if (refusal.is(Refusal.TOO_MANY_OPS)) {
            itemsMax = Math.min(itemsMax, half);
        } else if (refusal.isTooLarge()) {
            bytesMax = Math.min(bytesMax, batch.stream().mapToLong(sender::bytes).sum() / 2);
        }
        send(batch.subList(0, half));
        send(batch.subList(half, batch.size()));
    }
}
