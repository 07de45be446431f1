package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyReader;
import java.util.ArrayList;
import java.util.List;

/// The branches that a transaction and its nested transactions take. All branches are chosen before
/// anything is written, so that no compare sees an effect of the transaction itself.
///
/// @param succeeded whether the compares held
/// @param operations the operations of the chosen branch
/// @param nested the paths of the nested transactions among those operations, in order
public record TxnPath(boolean succeeded, List<RequestOp> operations, List<TxnPath> nested) {
    /// Chooses the branches by evaluating the compares in the state right before the transaction.
    public static TxnPath choose(KeyReader reader, TxnRequest request) {
        return choose(new Compares(reader, request), request);
    }

    private static TxnPath choose(Compares compares, TxnRequest request) {
        boolean succeeded = compares.allHold(request.getCompareList());
        List<RequestOp> operations =
                succeeded ? request.getSuccessList() : request.getFailureList();
        List<TxnPath> nested = List.of();
        for (RequestOp operation : operations) {
            if (operation.hasRequestTxn()) {
                if (nested.isEmpty()) {
                    nested = new ArrayList<>();
                }
                nested.add(choose(compares, operation.getRequestTxn()));
            }
        }
        return new TxnPath(succeeded, operations, nested);
    }
}
