package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.function.Consumer;

/// Visits the compares and operations of a transaction, in both branches and in all nested
/// transactions.
final class NestedTxns {
    private NestedTxns() {}

    /// Visits every compare and every operation, nested transactions included.
    static void walk(TxnRequest txn, Consumer<Compare> compares, Consumer<RequestOp> operations) {
        txn.getCompareList().forEach(compares);
        walk(txn.getSuccessList(), compares, operations);
        walk(txn.getFailureList(), compares, operations);
    }

    private static void walk(
            List<RequestOp> branch, Consumer<Compare> compares, Consumer<RequestOp> operations) {
        for (RequestOp operation : branch) {
            operations.accept(operation);
            if (operation.hasRequestTxn()) {
                walk(operation.getRequestTxn(), compares, operations);
            }
        }
    }
}
