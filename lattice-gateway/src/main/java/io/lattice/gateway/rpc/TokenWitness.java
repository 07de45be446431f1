package io.lattice.gateway.rpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.lattice.proto.peer.TokenHolder;
import org.jspecify.annotations.Nullable;

/// Vouches for the token of a call that a sick member relays. A simple token expires on each node on
/// which it is not used, so the other member may have forgotten it.
public interface TokenWitness {
    /// The holder for whom a member has vouched in the current call, or null. No client can set it.
    Context.Key<TokenHolder> VOUCHED = Context.key("lattice-token-holder");

    /// Returns the holder of the current call's simple token, or null if it has no valid one.
    @Nullable TokenHolder holder(Metadata headers);
}
