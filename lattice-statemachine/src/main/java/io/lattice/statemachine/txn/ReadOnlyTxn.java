package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyReader;
import java.util.List;

/// A read-only transaction after its compares were evaluated: their result, and the Range requests
/// that remain to be executed. A transaction is read-only if both of its branches contain only
/// Range requests, and so no nested transaction. See [RequestChecks#isReadOnly(TxnRequest)].
///
/// @param succeeded whether the compares held
/// @param ranges the operations of the chosen branch, in order
public record ReadOnlyTxn(boolean succeeded, List<RangeRequest> ranges) {
    /// Evaluates the compares to choose a branch, and validates the revisions of its ranges.
    ///
    /// @throws RefusalException if a revision in that branch is compacted or in the future
    public static ReadOnlyTxn of(KeyReader reader, TxnRequest request) {
        TxnPath path = TxnPath.choose(reader, request);
        List<RangeRequest> ranges =
                path.operations().stream().map(RequestOp::getRequestRange).toList();
        for (RangeRequest range : ranges) {
            Refusal refusal = TxnExecutor.checkRevision(reader, range);
            if (refusal != null) {
                throw new RefusalException(refusal);
            }
        }
        return new ReadOnlyTxn(path.succeeded(), ranges);
    }
}
