package io.lattice.statemachine.txn;

import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;

/// The client of a read request, before its credentials have been resolved to a user. Resolution is
/// deferred until the state that serves the read is known, so that it uses that state's users and
/// roles. Any thread may use it.
@FunctionalInterface
public interface Caller {
    /// A client that presents no credentials.
    Caller UNKNOWN = auth -> Requester.NOBODY;

    /// Resolves the client to a user of the state that serves the read. Called only while
    /// authentication is enabled.
    ///
    /// @throws RefusalException if the client's credentials are invalid
    Requester in(AuthState auth);

    /// Returns whether a certificate identifies the client, so that no password matters to it.
    default boolean isCertified() {
        return false;
    }

    /// Returns the client's permissions in the given auth state.
    ///
    /// @throws RefusalException as in [#in]
    default Permissions permissions(AuthState auth) {
        return new Permissions(auth, auth.enabled() ? in(auth) : Requester.NOBODY);
    }
}
