package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.ResponseOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.WriteTxn;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/// Executes an etcd transaction from the Raft log in three steps. It evaluates the compares to
/// choose the branches, validates every chosen operation against the state before the transaction,
/// and then executes the operations in order.
///
/// One error can be detected only during execution: a put with `ignore_value` or `ignore_lease`
/// whose key an earlier operation of the same transaction deleted. etcd panics in that case.
/// Lattice rolls the whole transaction back and returns "key not found".
public final class TxnExecutor {
    private final WriteTxn txn;
    private final @Nullable ResponseHeaders headers;
    private final ResponseBudget room;

    /// Creates an executor.
    ///
    /// @param headers null if no response is needed
    private TxnExecutor(WriteTxn txn, @Nullable ResponseHeaders headers, ResponseBudget room) {
        this.txn = txn;
        this.headers = headers;
        this.room = room;
    }

    /// Executes a transaction from the Raft log. The caller commits `txn`, or aborts it if the
    /// transaction was rejected.
    ///
    /// @param headers creates the top-level header; nested headers contain only revisions. If null,
    ///     no response is needed: it is left empty, and ranges are not executed
    /// @param room the memory budget for the response, which is incomplete if the budget is
    ///     exceeded
    public static Outcome write(
            WriteTxn txn,
            TxnRequest request,
            LeaseLookup leases,
            @Nullable ResponseHeaders headers,
            ResponseBudget room) {
        return new TxnExecutor(txn, headers, room).run(request, leases);
    }

    private Outcome run(TxnRequest request, LeaseLookup leases) {
        TxnPath path = TxnPath.choose(txn, request);
        Refusal refusal = check(path, leases);
        TxnResponse.Builder response = TxnResponse.newBuilder();
        if (refusal == null) {
            refusal = execute(path, response);
        }
        if (refusal != null) {
            return new Outcome.Refused(refusal);
        }
        long revision = txn.revision();
        if (headers != null) {
            response.setHeader(headers.at(revision));
        }
        return new Outcome.Applied(response.build(), revision);
    }

    private @Nullable Refusal check(TxnPath path, LeaseLookup leases) {
        Iterator<TxnPath> nested = path.nested().iterator();
        for (RequestOp operation : path.operations()) {
            Refusal refusal =
                    switch (operation.getRequestCase()) {
                        case REQUEST_RANGE -> checkRevision(txn, operation.getRequestRange());
                        case REQUEST_PUT ->
                                KeyOperations.check(txn, operation.getRequestPut(), leases);
                        case REQUEST_TXN -> check(nested.next(), leases);
                        case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> null;
                    };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /// Validates the revision of a range. This is stricter than outside a transaction: only zero
    /// means the newest revision, so a negative one counts as compacted.
    static @Nullable Refusal checkRevision(KeyReader reader, RangeRequest range) {
        long revision = range.getRevision();
        if (revision == 0) {
            return null;
        }
        if (revision > reader.revision()) {
            return Refusal.FUTURE_REVISION;
        }
        return revision < reader.compactRevision() ? Refusal.COMPACTED : null;
    }

    private @Nullable Refusal execute(TxnPath path, TxnResponse.Builder response) {
        response.setSucceeded(path.succeeded());
        Iterator<TxnPath> nested = path.nested().iterator();
        for (RequestOp operation : path.operations()) {
            ResponseOp.Builder answer = headers != null ? response.addResponsesBuilder() : null;
            Refusal refusal =
                    switch (operation.getRequestCase()) {
                        case REQUEST_RANGE -> executeRange(operation, answer);
                        case REQUEST_PUT -> executePut(operation, answer);
                        case REQUEST_DELETE_RANGE -> executeDelete(operation, answer);
                        case REQUEST_TXN -> executeNested(nested.next(), answer);
                        case REQUEST_NOT_SET -> null;
                    };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private @Nullable Refusal executeRange(
            RequestOp operation, ResponseOp.@Nullable Builder answer) {
        if (answer != null) {
            answer.setResponseRange(
                    RangeReader.read(
                            room.bound(txn),
                            operation.getRequestRange(),
                            ResponseHeaders.REVISION_ONLY.at(txn.revision())));
        }
        return null;
    }

    private @Nullable Refusal executePut(RequestOp operation, ResponseOp.@Nullable Builder answer) {
        PutResponse.Builder response = answer != null ? PutResponse.newBuilder() : null;
        Refusal refusal =
                KeyOperations.put(
                        txn,
                        operation.getRequestPut(),
                        ResponseHeaders.REVISION_ONLY,
                        response,
                        room);
        if (answer != null && response != null) {
            answer.setResponsePut(response);
        }
        return refusal;
    }

    private @Nullable Refusal executeDelete(
            RequestOp operation, ResponseOp.@Nullable Builder answer) {
        DeleteRangeResponse.Builder response =
                answer != null ? DeleteRangeResponse.newBuilder() : null;
        KeyOperations.delete(
                txn,
                operation.getRequestDeleteRange(),
                ResponseHeaders.REVISION_ONLY,
                response,
                room);
        if (answer != null && response != null) {
            answer.setResponseDeleteRange(response);
        }
        return null;
    }

    private @Nullable Refusal executeNested(TxnPath path, ResponseOp.@Nullable Builder answer) {
        TxnResponse.Builder response =
                TxnResponse.newBuilder().setHeader(ResponseHeader.getDefaultInstance());
        Refusal refusal = execute(path, response);
        if (answer != null) {
            answer.setResponseTxn(response);
        }
        return refusal;
    }
}
