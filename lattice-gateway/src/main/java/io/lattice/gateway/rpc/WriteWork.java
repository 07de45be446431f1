package io.lattice.gateway.rpc;

import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeyAccess;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.KeptValues;
import io.lattice.statemachine.txn.LeasedKeys;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.TxnWork;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Estimates how long a command takes to apply, in the units of [TxnWork] (one key scanned or one
/// KiB read), so that [HeavyWrites] can delay or refuse it before it is proposed. Three things can
/// take long: the operations of a transaction, the check of a user's permissions against the keys
/// of a lease, and a change of users or roles, which copies all of them. Used by one thread at a
/// time.
final class WriteWork {
    /// Four times the usual cost of a unit, so that a slow or cold node does not refuse too early.
    private static final long UNIT_NANOS = 2_000;

    private static final int AUTH_BYTES_PER_UNIT = 512;

    /// A change of users or roles is not paced while all of them take at most this many bytes.
    private static final int FEW_AUTH_BYTES = 32 << 10;

    /// A lease check seeks once for each of the user's key spans. This many need no estimate.
    private static final int FEW_SPANS = 32;

    private static final int OPERATION_BYTES = 128;
    private static final int CALL_BYTES = 2 << 10;

    private final Command command;
    private final TxnRequest txn;
    private final TxnWork txnWork;
    private final int recordBytesMax;

    /// Whether the users and roles make the command slow to apply.
    private final boolean slowForUsers;

    private WriteWork(Command command, boolean slowForUsers, int recordBytesMax) {
        this.slowForUsers = slowForUsers;
        this.command = command;
        this.txn = asTxn(command);
        this.txnWork = new TxnWork(txn);
        this.recordBytesMax = recordBytesMax;
    }

    /// Returns the work of a command, or null if it is as simple as a put.
    static @Nullable WriteWork of(Command command, AuthState auth, RequestLimits limits) {
        boolean slowForUsers =
                command.hasAuth() ? auth.bytes() > FEW_AUTH_BYTES : checksManySpans(command, auth);
        boolean simple =
                !slowForUsers
                        && !command.hasTxn()
                        && !command.getPut().getIgnoreValue()
                        && command.getDeleteRange().getRangeEnd().isEmpty();
        return simple ? null : new WriteWork(command, slowForUsers, limits.requestBytes());
    }

    boolean needsEstimate(WorkLimits workLimits) {
        return slowForUsers || workLimits.needsEstimate(txnWork) || mayKeepManyValues();
    }

    /// Returns the work that follows from the command alone.
    long fixedUnits() {
        return txnWork.fixedUnits();
    }

    private static boolean checksManySpans(Command command, AuthState auth) {
        if (!auth.enabled()) {
            return false;
        }
        KeyAccess access = auth.access(command.getRequester().getName());
        return access != null
                && !access.isRoot()
                && access.writable().size() > FEW_SPANS
                && (command.hasLeaseRevoke() || new TxnWork(asTxn(command)).attachesToLease());
    }

    /// Returns an empty transaction for a command that is not about keys.
    private static TxnRequest asTxn(Command command) {
        if (command.hasPut()) {
            return txnOf(RequestOp.newBuilder().setRequestPut(command.getPut()));
        }
        return command.hasDeleteRange()
                ? txnOf(RequestOp.newBuilder().setRequestDeleteRange(command.getDeleteRange()))
                : command.getTxn();
    }

    private static TxnRequest txnOf(RequestOp.Builder operation) {
        return TxnRequest.newBuilder().addSuccess(operation).build();
    }

    private boolean mayKeepManyValues() {
        return txnWork.dependsOnData() && !new KeptValues(txn, recordBytesMax).areFew();
    }

    Command command() {
        return command;
    }

    /// Returns the heap that the command and its call hold while they wait.
    long heapBytes() {
        return CALL_BYTES
                + command.getSerializedSize()
                + (long) txnWork.operations() * OPERATION_BYTES;
    }

    /// Returns the work in the state of a view. Stops soon after the work exceeds the limit.
    ///
    /// @throws RefusalException if the write would store more than nodes have memory for
    long estimate(ReadView view, long limit) {
        int keyspace = command.getKeyspace();
        AuthState auth = view.auth(keyspace);
        if (command.hasAuth()) {
            // It is paced but never too large, because deleting a user must stay possible.
            return Math.min(auth.bytes() / AUTH_BYTES_PER_UNIT, limit);
        }
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long beganNanos = threads.getCurrentThreadCpuTime();
        LongSupplier elapsed = () -> (threads.getCurrentThreadCpuTime() - beganNanos) / UNIT_NANOS;
        LeaseReader leases = new LeaseReader(view, keyspace);
        // Applying checks each lease once too. The first lease that is forbidden ends the check.
        Set<Long> checked = new HashSet<>();
        boolean permitted =
                isPermitted(
                        auth,
                        (lease, spans) ->
                                !checked.add(lease)
                                        || (elapsed.getAsLong() <= limit
                                                && leases.allWithin(lease, spans)));
        if (!permitted || command.hasLeaseRevoke()) {
            // Only the check counts. More would reveal something about keys that are forbidden.
            return Math.max(txnWork.fixedUnits(), elapsed.getAsLong());
        }
        if (mayKeepManyValues() && !new KeptValues(txn, recordBytesMax).fit(view, keyspace)) {
            throw new RefusalException(Refusal.REQUEST_TOO_LARGE);
        }
        return txnWork.estimate(view.keyspace(keyspace), limit, elapsed);
    }

    private boolean isPermitted(AuthState auth, LeasedKeys leased) {
        Permissions permissions =
                new Permissions(
                        auth,
                        new Requester(
                                command.getRequester().getName(),
                                command.getRequester().getAuthRevision()));
        Refusal refusal =
                command.hasLeaseRevoke()
                        ? permissions.lease(command.getLeaseRevoke().getID(), leased)
                        : permissions.txn(txn, leased);
        return refusal == null;
    }
}
