package io.lattice.gateway.lock;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The queue of waiters for one lock or election, in order of arrival. Each waiter is a key
/// `name/lease`, and the keys are ordered by create revision. The first waiter holds the lock or is
/// the leader. etcd's client library uses the same layout, so its waiters and this server's can
/// share a queue.
///
/// @param prefix the prefix of all keys in the queue
record WaitQueue(ByteString prefix) {
    static WaitQueue of(ByteString name) {
        return new WaitQueue(name.concat(ByteString.copyFromUtf8("/")));
    }

    /// Returns the key of the waiter with this lease. The ID is formatted as in Go: hexadecimal,
    /// with a minus sign if it is negative.
    ByteString key(long lease) {
        String digits = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
        return prefix.concat(ByteString.copyFromUtf8(digits));
    }

    private ByteString end() {
        // The prefix ends with a slash, so its last byte can be incremented.
        byte[] end = prefix.toByteArray();
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }

    /// Returns a request that reads the first waiter.
    RangeRequest.Builder first() {
        return RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(end())
                .setLimit(1)
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND);
    }

    /// Reserves one of the tenant's slots for waiting calls before the caller joins the queue, so
    /// that a refusal leaves no key behind. A caller that will be first needs no slot.
    ///
    /// @param lease the caller's lease, or 0 if it has none yet
    /// @throws io.grpc.StatusRuntimeException if the caller would wait and no slot is free
    void admit(BlockingTenantClient calls, WaitingCalls.Place place, long lease)
            throws InterruptedException {
        if (place.tryTake()) {
            return;
        }
        List<KeyValue> holder = calls.range(first().setKeysOnly(true).build()).getKvsList();
        if (!holder.isEmpty() && !holder.getFirst().getKey().equals(key(lease))) {
            place.take();
        }
    }

    /// Waits until all waiters that joined at or before revision `lastBefore` have left.
    ///
    /// @throws io.grpc.StatusRuntimeException if the caller has to wait and no slot is free
    void awaitTurn(BlockingTenantClient calls, WaitingCalls.Place place, long lastBefore)
            throws InterruptedException {
        RangeRequest lastOfThem =
                first().setSortOrder(RangeRequest.SortOrder.DESCEND)
                        .setMaxCreateRevision(lastBefore)
                        .setKeysOnly(true)
                        .build();
        // Zero would mean "no bound" in the request, and no waiter can have joined by then.
        while (lastBefore > 0) {
            RangeResponse found = calls.range(lastOfThem);
            if (found.getKvsCount() == 0) {
                return;
            }
            place.take(found.getSerializedSize());
            awaitDeletion(calls, found.getKvs(0).getKey(), found.getHeader().getRevision());
        }
    }

    /// Waits until a key is deleted.
    ///
    /// @param revision the revision at which the watch starts
    private static void awaitDeletion(BlockingTenantClient calls, ByteString key, long revision)
            throws InterruptedException {
        try (KeyEvents events = calls.watch(key, ByteString.EMPTY, revision)) {
            while (true) {
                for (KeyEvents.Batch batch : events.next()) {
                    if (batch.events().stream()
                            .anyMatch(e -> e.getType() == Event.EventType.DELETE)) {
                        return;
                    }
                }
            }
        }
    }

    /// Waits for the first put to a key of the queue, and returns the key-value.
    ///
    /// @param revision the revision at which the watch starts
    KeyValue awaitPut(BlockingTenantClient calls, long revision) throws InterruptedException {
        try (KeyEvents events = calls.watch(prefix, end(), revision)) {
            while (true) {
                for (KeyEvents.Batch batch : events.next()) {
                    KeyValue put = firstPut(batch);
                    if (put != null) {
                        return put;
                    }
                }
            }
        }
    }

    private static @Nullable KeyValue firstPut(KeyEvents.Batch batch) {
        for (Event event : batch.events()) {
            if (event.getType() == Event.EventType.PUT) {
                return event.getKv();
            }
        }
        return null;
    }

    /// Returns a comparison that is true if the key was created at `revision`. With revision 0, it
    /// is true if the key does not exist.
    static Compare createdAt(ByteString key, long revision) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.EQUAL)
                .setCreateRevision(revision)
                .build();
    }

    static RequestOp put(ByteString key, ByteString value, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
                .build();
    }

    static RequestOp get(RangeRequest.Builder read) {
        return RequestOp.newBuilder().setRequestRange(read).build();
    }

    static RequestOp get(ByteString key) {
        return get(RangeRequest.newBuilder().setKey(key));
    }
}
