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

/// Whether who asked for a command may have it, by the users and roles right before it. What isn't about keys or users has been
/// settled by the node that proposed it. Apply thread only.
final class AccessChecks {
    private final Lessor lessor;

    AccessChecks(Lessor lessor) {
        this.lessor = lessor;
    }

    /// What a command is refused for, null if it may go on.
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
        // What is known of it holds until users or roles change, and not for a request from before.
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
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    null;
        };
    }
}
