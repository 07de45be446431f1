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
/// Only the apply thread uses this class.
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
        Requester requester = Requester.of(command);
        // Cached lease permissions are valid until users or roles change. They do not apply to a
        // request that was authenticated before the last change.
        lessor.attachAs(
                requester.revision() >= auth.revision()
                        ? new Requester(requester.name(), auth.revision())
                        : Requester.NOBODY,
                auth);
        Permissions permissions = new Permissions(auth, requester);
        LeasedKeys leased = (lease, spans) -> lessor.allKeys(batch, keyspace, lease, spans);
        return permissions.command(command, leased);
    }
}
