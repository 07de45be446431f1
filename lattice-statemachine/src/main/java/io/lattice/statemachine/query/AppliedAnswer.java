package io.lattice.statemachine.query;

import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.txn.RangeReader;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.txn.TxnPath;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;

/// Reconstructs the response to a write that was applied without building one, because the response
/// was too large. It replays the write read-only against the MVCC history. The result is the
/// response that applying the write would have produced.
///
/// If that history has been compacted in the meantime, the client gets an error instead, although
/// the write has taken effect.
final class AppliedAnswer {
    private final PastTxn txn;
    private final long sortBytes;

    /// Creates an instance that replays the write through `txn`.
    ///
    /// @param sortBytes the heap that one sort may use
    private AppliedAnswer(PastTxn txn, long sortBytes) {
        this.txn = txn;
        this.sortBytes = sortBytes;
    }

    /// Returns the response to an applied command.
    ///
    /// @param before the newest revision before the write
    /// @param headers creates the top-level header; nested headers contain only revisions
    /// @param sortBytesMax the heap that the sorts of all ranges may use together
    static LongAnswer of(
            KeyReader reader,
            Command command,
            long before,
            ResponseHeaders headers,
            long sortBytesMax) {
        requireThere(reader, before);
        PastTxn txn = new PastTxn(reader, before);
        if (!command.hasTxn()) {
            AppliedAnswer answer = new AppliedAnswer(txn, 0);
            return command.hasPut()
                    ? answer.put(command.getPut(), headers)
                    : answer.delete(command.getDeleteRange(), headers);
        }
        TxnPath path = TxnPath.choose(txn.now(), command.getTxn());
        List<LongAnswer> responses =
                new AppliedAnswer(txn, sortBytesMax / Math.max(1, sorts(path))).responses(path);
        return new TxnAnswer(
                TxnResponse.newBuilder()
                        .setHeader(headers.at(txn.now().revision()))
                        .setSucceeded(path.succeeded())
                        .build(),
                responses);
    }

    private static int sorts(TxnPath path) {
        int sorts = path.nested().stream().mapToInt(AppliedAnswer::sorts).sum();
        for (RequestOp operation : path.operations()) {
            sorts += RangeReader.isSorted(operation.getRequestRange()) ? 1 : 0;
        }
        return sorts;
    }

    /// Throws if the revision has been compacted since the write was applied.
    private static void requireThere(KeyReader reader, long revision) {
        if (revision < reader.compactRevision()) {
            throw new RefusalException(Refusal.ANSWER_LOST);
        }
    }

    private List<LongAnswer> responses(TxnPath path) {
        ResponseHeaders headers = ResponseHeaders.REVISION_ONLY;
        Iterator<TxnPath> nested = path.nested().iterator();
        List<LongAnswer> responses = new ArrayList<>(path.operations().size());
        for (RequestOp operation : path.operations()) {
            responses.add(
                    switch (operation.getRequestCase()) {
                        case REQUEST_RANGE -> range(operation.getRequestRange());
                        case REQUEST_PUT -> put(operation.getRequestPut(), headers);
                        case REQUEST_DELETE_RANGE ->
                                delete(operation.getRequestDeleteRange(), headers);
                        case REQUEST_TXN -> nested(nested.next());
                        case REQUEST_NOT_SET ->
                                throw new IllegalStateException(
                                        "internal error: an applied operation is none");
                    });
        }
        return responses;
    }

    private LongAnswer nested(TxnPath path) {
        return new TxnAnswer(
                TxnResponse.newBuilder()
                        .setHeader(ResponseHeader.getDefaultInstance())
                        .setSucceeded(path.succeeded())
                        .build(),
                responses(path));
    }

    private LongAnswer range(RangeRequest request) {
        KeyReader now = txn.now();
        requireThere(now, RangeReader.revisionOf(now, request));
        return KeyValueAnswer.ofRange(
                ResponseHeaders.REVISION_ONLY.at(now.revision()),
                RangeSource.of(now, request, sortBytes));
    }

    private LongAnswer put(PutRequest request, ResponseHeaders headers) {
        KeyReader before = txn.now();
        byte[] key = KeyCodec.current(before.keyspace(), request.getKey());
        long lease = request.getLease();
        if (request.getIgnoreLease()) {
            byte[] old = before.header(key);
            lease = old == null ? 0 : RecordCodec.lease(old);
        }
        if (request.getIgnoreValue()) {
            txn.putUnchangedValue(key, lease);
        } else {
            txn.put(key, request.getValue(), lease);
        }
        Supplier<PutResponse> previous =
                () -> {
                    byte[] old = request.getPrevKv() ? before.get(key, before.revision()) : null;
                    return old == null
                            ? PutResponse.getDefaultInstance()
                            : PutResponse.newBuilder()
                                    .setPrevKv(RecordCodec.toKeyValue(key, old))
                                    .build();
                };
        return KeyValueAnswer.ofPut(headers.at(txn.now().revision()), previous);
    }

    private LongAnswer delete(DeleteRangeRequest request, ResponseHeaders headers) {
        KeyReader before = txn.now();
        KeyRange range = KeyRange.of(before.keyspace(), request.getKey(), request.getRangeEnd());
        RangeSource previous =
                request.getPrevKv()
                        ? RangeSource.of(
                                before,
                                RangeRequest.newBuilder()
                                        .setKey(request.getKey())
                                        .setRangeEnd(request.getRangeEnd())
                                        .build(),
                                0)
                        : null;
        long deleted = previous == null ? before.count(range, before.revision()) : previous.count();
        txn.delete(range, deleted);
        return KeyValueAnswer.ofDeletion(headers.at(txn.now().revision()), deleted, previous);
    }
}
