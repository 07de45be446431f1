package io.lattice.statemachine.txn;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.RequestOp.RequestCase;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Validates and classifies etcd requests without reading any state. The gateway runs these checks
/// before it proposes a write or executes a read, and the apply path relies on that. Each check
/// returns the etcd error, or null if the request is valid. The methods have no side effects and
/// may run on any thread.
public final class RequestChecks {
    /// etcd's bound, `lease.MaxLeaseTTL`.
    public static final long LEASE_TTL_SECONDS_MAX = 9_000_000_000L;

    private RequestChecks() {}

    /// Checks a Range request.
    public static @Nullable Refusal check(RangeRequest request) {
        if (request.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        boolean unknownSort =
                request.getSortOrder() == SortOrder.UNRECOGNIZED
                        || request.getSortTarget() == SortTarget.UNRECOGNIZED;
        return unknownSort ? Refusal.INVALID_SORT_OPTION : null;
    }

    /// Checks a RangeStream request.
    public static @Nullable Refusal checkStream(RangeRequest request) {
        Refusal refusal = check(request);
        if (refusal != null) {
            return refusal;
        }
        if (!RangeReader.isDefaultOrder(request)) {
            return Refusal.STREAM_SORT_UNSUPPORTED;
        }
        return RangeReader.hasRevisionFilters(request) ? Refusal.STREAM_FILTER_UNSUPPORTED : null;
    }

    /// Checks a Put request.
    public static @Nullable Refusal check(PutRequest request) {
        if (request.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
            return Refusal.VALUE_PROVIDED;
        }
        return request.getIgnoreLease() && request.getLease() != 0 ? Refusal.LEASE_PROVIDED : null;
    }

    /// Checks a DeleteRange request.
    public static @Nullable Refusal check(DeleteRangeRequest request) {
        return request.getKey().isEmpty() ? Refusal.EMPTY_KEY : null;
    }

    /// Checks a Txn request, including its nested transactions.
    ///
    /// @param maxOps the limit on the length of each of the compare, success and failure lists; a
    ///     nested transaction's limit is its parent's limit minus the length of the parent's
    ///     longest list
    public static @Nullable Refusal check(TxnRequest request, int maxOps) {
        Refusal refusal = checkOperations(request, maxOps);
        if (refusal != null) {
            return refusal;
        }
        boolean overlaps =
                new BranchKeys().addBranch(request.getSuccessList())
                        || new BranchKeys().addBranch(request.getFailureList());
        return overlaps ? Refusal.DUPLICATE_KEY : null;
    }

    /// Checks a LeaseGrant request. This check precedes the check whether the lease already exists.
    public static @Nullable Refusal check(LeaseGrantRequest request) {
        return request.getTTL() > LEASE_TTL_SECONDS_MAX ? Refusal.LEASE_TTL_TOO_LARGE : null;
    }

    /// Returns whether a transaction can be served without the Raft log, because all its operations
    /// are ranges. As in etcd, one that contains a nested transaction is never read-only.
    public static boolean isReadOnly(TxnRequest request) {
        return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
                && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    }

    /// Returns whether a transaction has a compare or a range, in either branch or in a nested
    /// transaction, and so depends on the stored data.
    public static boolean readsOrCompares(TxnRequest request) {
        return request.getCompareCount() > 0
                || request.getSuccessList().stream().anyMatch(RequestChecks::readsOrCompares)
                || request.getFailureList().stream().anyMatch(RequestChecks::readsOrCompares);
    }

    private static boolean readsOrCompares(RequestOp operation) {
        return operation.hasRequestRange()
                || (operation.hasRequestTxn() && readsOrCompares(operation.getRequestTxn()));
    }

    /// Returns whether a transaction has a put, in either branch or in a nested transaction.
    public static boolean hasPut(TxnRequest request) {
        return request.getSuccessList().stream().anyMatch(RequestChecks::hasPut)
                || request.getFailureList().stream().anyMatch(RequestChecks::hasPut);
    }

    private static boolean hasPut(RequestOp operation) {
        return operation.hasRequestPut()
                || (operation.hasRequestTxn() && hasPut(operation.getRequestTxn()));
    }

    /// Returns whether a read-only transaction may be served from local state, because all its
    /// ranges are serializable. Unlike in etcd, compares without any range are not, because nothing has asked for that.
    public static boolean isSerializable(TxnRequest request) {
        if (request.getSuccessCount() + request.getFailureCount() == 0) {
            return request.getCompareCount() == 0;
        }
        return request.getSuccessList().stream().allMatch(RequestChecks::isSerializableRange)
                && request.getFailureList().stream().allMatch(RequestChecks::isSerializableRange);
    }

    private static boolean isSerializableRange(RequestOp operation) {
        return operation.hasRequestRange() && operation.getRequestRange().getSerializable();
    }

    private static @Nullable Refusal checkOperations(TxnRequest request, int maxOps) {
        int operations =
                Math.max(
                        request.getCompareCount(),
                        Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (operations > maxOps) {
            return Refusal.TOO_MANY_OPS;
        }
        for (Compare compare : request.getCompareList()) {
            if (compare.getKey().isEmpty()) {
                return Refusal.EMPTY_KEY;
            }
        }
        Refusal refusal = checkAll(request.getSuccessList(), maxOps - operations);
        return refusal != null ? refusal : checkAll(request.getFailureList(), maxOps - operations);
    }

    private static @Nullable Refusal checkAll(List<RequestOp> operations, int maxNestedOps) {
        for (RequestOp operation : operations) {
            Refusal refusal =
                    switch (operation.getRequestCase()) {
                        case REQUEST_RANGE -> check(operation.getRequestRange());
                        case REQUEST_PUT -> check(operation.getRequestPut());
                        case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
                        case REQUEST_TXN ->
                                checkOperations(operation.getRequestTxn(), maxNestedOps);
                        case REQUEST_NOT_SET -> Refusal.KEY_NOT_FOUND;
                    };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /// Collects the keys that one branch of a transaction puts and deletes, to detect duplicate
    /// keys.
    ///
    /// The result depends on the order, so it is etcd's: this level's deletes, then each nested
    /// transaction, then this level's puts. A nested delete thus conflicts only with puts that come
    /// later in this order. The two branches of one nested transaction may put the same key, since
    /// only one runs. A `range_end` of one zero byte is not expanded, so such an interval is
    /// inverted and conflicts with no put.
    private static final class BranchKeys {
        private final Set<ByteString> puts = new HashSet<>();
        private final KeyIntervals deletes = new KeyIntervals();

        /// Adds a branch's keys. Returns true if a put conflicts with another put or a delete.
        boolean addBranch(List<RequestOp> operations) {
            for (RequestOp operation : operations) {
                if (operation.hasRequestDeleteRange()) {
                    addDelete(operation.getRequestDeleteRange());
                }
            }
            for (RequestOp operation : operations) {
                if (operation.hasRequestTxn() && addNested(operation.getRequestTxn())) {
                    return true;
                }
            }
            for (RequestOp operation : operations) {
                if (operation.getRequestCase() == RequestCase.REQUEST_PUT) {
                    ByteString key = operation.getRequestPut().getKey();
                    if (deletes.contains(key) || !puts.add(key)) {
                        return true;
                    }
                }
            }
            return false;
        }

        private void addDelete(DeleteRangeRequest delete) {
            if (delete.getRangeEnd().isEmpty()) {
                deletes.add(delete.getKey());
            } else {
                deletes.add(delete.getKey(), delete.getRangeEnd());
            }
        }

        private boolean addNested(TxnRequest nested) {
            BranchKeys success = new BranchKeys();
            BranchKeys failure = new BranchKeys();
            if (success.addBranch(nested.getSuccessList())
                    || failure.addBranch(nested.getFailureList())) {
                return true;
            }
            for (ByteString key : success.puts) {
                if (deletes.contains(key) || !puts.add(key)) {
                    return true;
                }
            }
            for (ByteString key : failure.puts) {
                boolean isNew = puts.add(key);
                if (deletes.contains(key) || (!isNew && !success.puts.contains(key))) {
                    return true;
                }
            }
            deletes.addAll(success.deletes);
            deletes.addAll(failure.deletes);
            return false;
        }
    }
}
