package io.lattice.server.adoption;

import io.lattice.statemachine.auth.AuthState;
import java.util.function.Predicate;

/// Decides from an answer of etcd which of the copy's users it still admits. Thread-safe.
///
/// @param proven tells whether a connection leads to the etcd that the copy follows now
record UserConfirmation(AdoptedTenant tenant, Predicate<SourceConnection> proven) {
    /// Returns whether etcd certainly admits the same clients as a copy with these users.
    boolean confirms(SourceLink.Answer answer, AuthState users) {
        return answer.position().admitsLike(users)
                && (!users.enabled() || descendsFrom(answer, users));
    }

    /// Returns whether a user of the copy has lost nothing in etcd, although other users may have changed.
    ///
    /// @param certified whether its password does not matter
    /// @throws io.grpc.StatusRuntimeException if the member fails
    boolean keepsAccess(SourceLink.Answer answer, AuthState users, String name, boolean certified) {
        long revision = answer.position().authRevision();
        KeptAccess kept = answer.connection().keptAccess(users);
        return users.enabled()
                && answer.position().authEnabled()
                && (certified || (descendsFrom(answer, users) && kept.keepsPasswords(revision)))
                && kept.keepsPermissions(revision, name);
    }

    /// Returns whether etcd has had these users at their revision. A restored etcd may have had others, and the copy may
    /// have taken those by now.
    private boolean descendsFrom(SourceLink.Answer answer, AuthState users) {
        return proven.test(answer.connection()) && users.equals(tenant.state().auth());
    }
}
