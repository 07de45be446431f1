package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.storage.KeyCodec;
import org.jspecify.annotations.Nullable;

/// Executes Put and DeleteRange operations, standalone or inside a transaction. A response is built
/// only if the caller passes a builder for it.
public final class KeyOperations {
    private KeyOperations() {}

    /// Returns the error for a put in the reader's state, or null if the put is valid. A missing
    /// lease is reported before a missing key.
    static @Nullable Refusal check(KeyReader reader, PutRequest request, LeaseLookup leases) {
        if (request.getLease() != 0 && !leases.exists(reader.keyspace(), request.getLease())) {
            return Refusal.LEASE_NOT_FOUND;
        }
        if (!request.getIgnoreValue() && !request.getIgnoreLease()) {
            return null;
        }
        byte[] key = KeyCodec.current(reader.keyspace(), request.getKey());
        return reader.header(key) == null ? Refusal.KEY_NOT_FOUND : null;
    }

    /// Puts a key and returns null. If the request has `ignore_value` or `ignore_lease` and the key
    /// is missing, changes nothing and returns the error.
    ///
    /// @param room the memory budget for the response
    public static @Nullable Refusal put(
            WriteTxn txn,
            PutRequest request,
            ResponseHeaders headers,
            PutResponse.@Nullable Builder response,
            ResponseBudget room) {
        byte[] key = KeyCodec.current(txn.keyspace(), request.getKey());
        boolean ignores = request.getIgnoreValue() || request.getIgnoreLease();
        byte[] header = ignores ? txn.header(key) : null;
        if (ignores && header == null) {
            return Refusal.KEY_NOT_FOUND;
        }
        byte[] previous =
                request.getPrevKv() && response != null
                        ? room.bound(txn).get(key, txn.revision())
                        : null;
        long lease =
                request.getIgnoreLease() && header != null
                        ? RecordCodec.lease(header)
                        : request.getLease();
        if (request.getIgnoreValue()) {
            txn.putUnchangedValue(key, lease);
        } else {
            txn.put(key, request.getValue(), lease);
        }
        if (response != null) {
            response.setHeader(headers.at(txn.revision()));
            if (previous != null) {
                response.setPrevKv(RecordCodec.toKeyValue(key, previous));
            }
        }
        return null;
    }

    /// Deletes a key or a range.
    ///
    /// @param room the memory budget for the response
    public static void delete(
            WriteTxn txn,
            DeleteRangeRequest request,
            ResponseHeaders headers,
            DeleteRangeResponse.@Nullable Builder response,
            ResponseBudget room) {
        KeyRange range = KeyRange.of(txn.keyspace(), request.getKey(), request.getRangeEnd());
        if (response != null && request.getPrevKv()) {
            room.bound(txn).scan(range, txn.revision(), collect(response));
        }
        long deleted = txn.delete(range);
        if (response != null) {
            response.setHeader(headers.at(txn.revision())).setDeleted(deleted);
        }
    }

    private static KeyReader.Sink collect(DeleteRangeResponse.Builder response) {
        return (key, record) -> {
            response.addPrevKvs(RecordCodec.toKeyValue(key, record));
            return true;
        };
    }
}
