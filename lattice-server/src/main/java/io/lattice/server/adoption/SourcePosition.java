package io.lattice.server.adoption;

import io.lattice.statemachine.auth.AuthState;

/// etcd's revision and the state of its users, as one linearizable call has seen them.
///
/// @param authRevision meaningless while authentication is disabled
record SourcePosition(long revision, boolean authEnabled, long authRevision) {

    /// Returns whether etcd admits the same clients as a copy with these users.
    boolean admitsLike(AuthState copied) {
        return authEnabled == copied.enabled()
                && (!authEnabled || authRevision == copied.revision());
    }
}
