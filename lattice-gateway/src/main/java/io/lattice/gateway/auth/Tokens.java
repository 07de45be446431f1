package io.lattice.gateway.auth;

import io.lattice.gateway.admission.Tenant;
import io.lattice.statemachine.auth.Requester;
import org.jspecify.annotations.Nullable;

/// Resolves auth tokens to users. Implementations must be thread-safe and fast, because they are
/// consulted for every call.
sealed interface Tokens permits SimpleTokens, SignedTokens {
    /// Returns the user of a token, or null if the token is invalid.
    ///
    /// @param authRevision the tenant's latest auth revision on this node
    @Nullable Requester find(Tenant tenant, String token, long authRevision);
}
