package io.lattice.server.adoption;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.stream.Stream;

/// A client's write as the call that etcd executes.
record RelayedWrite<Q, A extends Message>(MethodDescriptor<Q, A> method, Q request) {

    static RelayedWrite<?, ?> of(Command command) {
        if (command.hasPut()) {
            return new RelayedWrite<>(KVGrpc.getPutMethod(), command.getPut());
        }
        if (command.hasDeleteRange()) {
            return new RelayedWrite<>(KVGrpc.getDeleteRangeMethod(), command.getDeleteRange());
        }
        if (command.hasTxn()) {
            return new RelayedWrite<>(KVGrpc.getTxnMethod(), command.getTxn());
        }
        if (command.hasLeaseRevoke()) {
            return new RelayedWrite<>(LeaseGrpc.getLeaseRevokeMethod(), command.getLeaseRevoke());
        }
        if (command.hasLeaseGrant()) {
            return new RelayedWrite<>(LeaseGrpc.getLeaseGrantMethod(), command.getLeaseGrant());
        }
        if (command.hasCompact()) {
            return new RelayedWrite<>(KVGrpc.getCompactMethod(), command.getCompact());
        }
        throw new IllegalArgumentException(
                "internal error: cannot relay the command " + command.getOperationCase());
    }

    /// Returns how many values the response to a command can have, but at most `max`.
    static int values(Command command, int max) {
        RequestOp.Builder whole = RequestOp.newBuilder();
        if (command.hasDeleteRange()) {
            whole.setRequestDeleteRange(command.getDeleteRange());
        } else if (command.hasTxn()) {
            whole.setRequestTxn(command.getTxn());
        }
        return Math.clamp(values(whole.build(), max), 1, max);
    }

    private static long values(RequestOp operation, int max) {
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> {
                RangeRequest range = operation.getRequestRange();
                yield range.getRangeEnd().isEmpty()
                        ? 1
                        : range.getLimit() > 0 ? Math.min(max, range.getLimit()) : max;
            }
            case REQUEST_DELETE_RANGE -> {
                DeleteRangeRequest delete = operation.getRequestDeleteRange();
                yield !delete.getPrevKv() ? 0 : delete.getRangeEnd().isEmpty() ? 1 : max;
            }
            case REQUEST_PUT -> operation.getRequestPut().getPrevKv() ? 1 : 0;
            case REQUEST_TXN ->
                    Stream.of(
                                    operation.getRequestTxn().getSuccessList(),
                                    operation.getRequestTxn().getFailureList())
                            .mapToLong(branch ->
                                    branch.stream().mapToLong(nested -> values(nested, max)).sum())
                            .max()
                            .orElseThrow();
            case REQUEST_NOT_SET -> 0;
        };
    }

    /// Checks the command's user against the copy's users, roles and leases. etcd itself sees only root.
    ///
    /// @throws RefusalException if the user may not make this write
    static void authorize(Command command, ReadView view) {
        int keyspace = command.getKeyspace();
        if (!view.keyspaces().get(keyspace).admits(command.getRoutingEpoch())) {
            // This node may have missed the revocation of the client's certificate.
            throw new RefusalException(Refusal.FENCED);
        }
        Refusal refusal =
                new Permissions(view.auth(keyspace), Requester.of(command))
                        .command(command, new LeaseReader(view, keyspace)::allWithin);
        if (refusal != null) {
            throw new RefusalException(refusal);
        }
    }
}
