package io.lattice.statemachine.apply;

import io.lattice.proto.command.Command;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.LeasedKeys;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import org.jspecify.annotations.Nullable;

/// Checks at apply time whether the user who sent a command has permission to run it. The check
/// uses the users and roles as they are immediately before the command.
///
/// It checks puts, deletions, transactions, lease revocations and the commands of the Auth service
/// except logins. All other commands pass, including compactions, lease grants and lease renewals,
/// because the proposing node has already authorized them. While the tenant has authentication
/// disabled, every command passes. Only the apply thread uses this class.
final class AccessChecks {
    private final Lessor lessor;

    AccessChecks(Lessor lessor) {
        this.lessor = lessor;
    }

    /// Returns the reason to refuse a command, or null if the command is permitted.
    @Nullable Refusal refusal(EntryBatch batch, int keyspace, Command command) {
        AuthState auth = batch.keyspace(keyspace).auth();
        if (!auth.enabled()) {
            lessor.attachAs(Requester.NOBODY, auth);
            return null;
        }
        Requester requester =
                command.hasRequester()
                        ? new Requester(
                                command.getRequester().getName(),
                                command.getRequester().getAuthRevision())
                        : Requester.NOBODY;
        // Cached lease permissions are valid until users or roles change. They do not apply to a
        // request that was authenticated before the last change.
        lessor.attachAs(
                requester.revision() >= auth.revision()
                        ? new Requester(requester.name(), auth.revision())
                        : Requester.NOBODY,
                auth);
        Permissions permissions = new Permissions(auth, requester);
        LeasedKeys leased = (lease, spans) -> lessor.allKeys(batch, keyspace, lease, spans);
        return switch (command.getOperationCase()) {
            case PUT -> permissions.put(command.getPut(), leased);
            case DELETE_RANGE -> permissions.delete(command.getDeleteRange());
            case TXN -> permissions.txn(command.getTxn(), leased);
            case LEASE_REVOKE -> permissions.lease(command.getLeaseRevoke().getID(), leased);
            case AUTH -> command.getAuth().hasLogin() ? null : permissions.root();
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
}
