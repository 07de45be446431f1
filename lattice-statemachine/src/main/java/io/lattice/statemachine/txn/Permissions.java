package io.lattice.statemachine.txn;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeyAccess;
import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.auth.Requester;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Checks one requester's permissions against the users and roles at one applied log position. The
/// checks run in the same order as in etcd. Each returns the etcd error, or null if the request is
/// permitted. While authentication is disabled, everything is permitted. The checks have no side
/// effects and may run on any thread.
public final class Permissions {
    private final boolean enabled;
    private final Requester requester;

    /// Null if there is no such user.
    private final @Nullable KeyAccess access;

    /// The error for every key access by this requester, or null if that depends on the key.
    private final @Nullable Refusal always;

    /// Looks up the requester's permissions in the auth state.
    public Permissions(AuthState auth, Requester requester) {
        this.enabled = auth.enabled();
        this.requester = requester;
        this.access = enabled && requester.isKnown() ? auth.access(requester.name()) : null;
        if (!enabled) {
            this.always = null;
        } else if (!requester.isKnown()) {
            this.always = Refusal.USER_EMPTY;
        } else if (requester.revision() < auth.revision()) {
            this.always = Refusal.OLD_AUTH_REVISION;
        } else {
            this.always = access == null ? Refusal.PERMISSION_DENIED : null;
        }
    }

    /// Returns the requester whose permissions are checked.
    public Requester requester() {
        return requester;
    }

    /// Checks puts, deletions, transactions, lease revocations and the commands of the Auth service
    /// except logins. All other commands pass, including compactions, lease grants and lease renewals,
    /// because the proposing node has already authorized them.
    public @Nullable Refusal command(Command command, LeasedKeys leased) {
        return switch (command.getOperationCase()) {
            case PUT -> put(command.getPut(), leased);
            case DELETE_RANGE -> delete(command.getDeleteRange());
            case TXN -> txn(command.getTxn(), leased);
            case LEASE_REVOKE -> lease(command.getLeaseRevoke().getID(), leased);
            case AUTH -> command.getAuth().hasLogin() ? null : root();
            case COMPACT,
                    LEASE_GRANT,
                    LEASE_RENEW,
                    ALARM,
                    BACKUP_MARK,
                    IMPORT_STEP,
                    ADOPTION_STEP,
                    RESIDENCE_STEP,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    null;
        };
    }

    /// Checks a request that any authenticated user may make, even one that has since been deleted.
    public @Nullable Refusal user() {
        return enabled && !requester.isKnown() ? Refusal.USER_EMPTY : null;
    }

    /// Checks a request that requires the root role.
    public @Nullable Refusal root() {
        if (!enabled) {
            return null;
        }
        if (requester.name().isEmpty()) {
            return Refusal.USER_EMPTY;
        }
        if (access == null) {
            return Refusal.USER_NOT_FOUND;
        }
        return access.isRoot() ? null : Refusal.PERMISSION_DENIED;
    }

    /// Checks a read of a key or range, given as in a Range request.
    public @Nullable Refusal read(ByteString key, ByteString rangeEnd) {
        if (always != null || access == null) {
            return always;
        }
        return access.mayRead(key, rangeEnd) ? null : Refusal.PERMISSION_DENIED;
    }

    private @Nullable Refusal write(ByteString key, ByteString rangeEnd) {
        if (always != null || access == null) {
            return always;
        }
        return access.mayWrite(key, rangeEnd) ? null : Refusal.PERMISSION_DENIED;
    }

    /// Checks revoking or renewing a lease, or attaching a key to it. Each of these affects the
    /// lease's keys, so it requires write permission for all of them.
    public @Nullable Refusal lease(long lease, LeasedKeys leased) {
        return allKeys(lease, leased, KeyAccess::writable);
    }

    /// Checks listing the keys of a lease, which requires read permission for all of them.
    public @Nullable Refusal keysOf(long lease, LeasedKeys leased) {
        return allKeys(lease, leased, KeyAccess::readable);
    }

    private @Nullable Refusal allKeys(
            long lease, LeasedKeys leased, Function<KeyAccess, KeySpans> needed) {
        KeySpans permitted =
                always != null || access == null ? KeySpans.NONE : needed.apply(access);
        if (root() == null || leased.allWithin(lease, permitted)) {
            return null;
        }
        return always != null ? always : Refusal.PERMISSION_DENIED;
    }

    /// Checks a Put request.
    public @Nullable Refusal put(PutRequest request, LeasedKeys leased) {
        Refusal refusal = write(request.getKey(), ByteString.EMPTY);
        if (refusal == null && request.getLease() != 0) {
            refusal = lease(request.getLease(), leased);
        }
        return refusal == null && request.getPrevKv()
                ? read(request.getKey(), ByteString.EMPTY)
                : refusal;
    }

    /// Checks a DeleteRange request.
    public @Nullable Refusal delete(DeleteRangeRequest request) {
        Refusal refusal = write(request.getKey(), request.getRangeEnd());
        return refusal == null && request.getPrevKv()
                ? read(request.getKey(), request.getRangeEnd())
                : refusal;
    }

    /// Checks a transaction: its compares and all operations of both branches, including nested
    /// ones.
    public @Nullable Refusal txn(TxnRequest request, LeasedKeys leased) {
        for (Compare compare : request.getCompareList()) {
            Refusal refusal = read(compare.getKey(), compare.getRangeEnd());
            if (refusal != null) {
                return refusal;
            }
        }
        Refusal refusal = operations(request.getSuccessList(), leased);
        return refusal != null ? refusal : operations(request.getFailureList(), leased);
    }

    private @Nullable Refusal operations(List<RequestOp> operations, LeasedKeys leased) {
        for (RequestOp operation : operations) {
            Refusal refusal =
                    switch (operation.getRequestCase()) {
                        case REQUEST_RANGE -> {
                            RangeRequest range = operation.getRequestRange();
                            yield read(range.getKey(), range.getRangeEnd());
                        }
                        case REQUEST_PUT -> put(operation.getRequestPut(), leased);
                        case REQUEST_DELETE_RANGE -> delete(operation.getRequestDeleteRange());
                        case REQUEST_TXN -> txn(operation.getRequestTxn(), leased);
                        case REQUEST_NOT_SET -> null;
                    };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }
}
