package io.lattice.gateway.lock;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.mvccpb.Event;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.watch.CatchUp;
import io.lattice.statemachine.watch.EventBatch;
import io.lattice.statemachine.watch.HistoryReader;
import io.lattice.statemachine.watch.Subscriber;
import io.lattice.statemachine.watch.WatchEvent;
import io.lattice.statemachine.watch.Watcher;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/// A blocking watch on a key or range, for the lock and election services, which follow only a few
/// keys. An instance is used by a single virtual thread.
final class KeyEvents implements AutoCloseable {
    private final GroupHandle group;
    private final Semaphore woken = new Semaphore(0);
    private final Subscriber subscriber;

    /// Starts the watch.
    ///
    /// @param rangeEnd the end of the range, or empty to watch only the key
    /// @param revision the first revision to report; must be greater than 0
    KeyEvents(GroupHandle group, int keyspace, ByteString key, ByteString rangeEnd, long revision) {
        this.group = group;
        this.subscriber = group.watches().subscribe(keyspace, woken::release);
        var _ =
                subscriber.watch(
                        new Watcher.Spec(
                                0,
                                KeyRange.of(keyspace, key, rangeEnd),
                                revision,
                                false,
                                false,
                                false));
    }

    /// A batch of watch events that covers whole revisions.
    ///
    /// @param revision this batch and the earlier ones contain all events up to this revision
    record Batch(List<Event> events, long revision) {}

    /// Waits for the next events and returns them.
    ///
    /// @throws io.grpc.StatusRuntimeException if the next revision has been compacted
    List<Batch> next() throws InterruptedException {
        while (true) {
            List<EventBatch> batches = subscriber.take();
            if (batches.isEmpty() && subscriber.isBehind()) {
                batches = missed();
            } else if (batches.isEmpty()) {
                woken.acquire();
                woken.drainPermits();
            }
            if (!batches.isEmpty()) {
                return decoded(batches);
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    private List<EventBatch> missed() {
        List<EventBatch> recent = subscriber.catchUpFromRecent();
        refuseExpired();
        if (!recent.isEmpty()) {
            return recent;
        }
        CatchUp catchUp = subscriber.catchUpFromHistory();
        refuseExpired();
        if (catchUp == null) {
            return List.of();
        }
        try (ReadView view = group.store().view()) {
            CatchUp.Result result = HistoryReader.read(view, catchUp);
            subscriber.complete(result);
            refuseExpired();
            return result.batches();
        }
    }

    private void refuseExpired() {
        if (!subscriber.takeExpired().isEmpty()) {
            throw ErrorMapper.status(Refusal.COMPACTED).asRuntimeException();
        }
    }

    private static List<Batch> decoded(List<EventBatch> batches) {
        List<Batch> decoded = new ArrayList<>(batches.size());
        for (EventBatch batch : batches) {
            List<Event> events = new ArrayList<>(batch.events().size());
            for (WatchEvent event : batch.events()) {
                try {
                    // All observers of an election share the bytes of a value.
                    CodedInputStream encoded =
                            UnsafeByteOperations.unsafeWrap(event.encoded()).newCodedInput();
                    encoded.enableAliasing(true);
                    events.add(Event.parser().parseFrom(encoded));
                } catch (InvalidProtocolBufferException e) {
                    throw new IllegalStateException("an event of our own can't be parsed", e);
                }
            }
            decoded.add(new Batch(events, batch.revision()));
        }
        return decoded;
    }

    @Override
    public void close() {
        subscriber.close();
    }
}
