package io.lattice.raft.peer;

import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import java.util.function.Consumer;

/// Renews leases on behalf of another node, which has forwarded the renewals to the leader.
/// Thread-safe.
@FunctionalInterface
public interface LeaseRenewer {
    /// The response of a node that is not the leader, or that does not know the outcome of a
    /// renewal.
    RenewReply UNDECIDED = RenewReply.newBuilder().setResult(RenewReply.Result.UNDECIDED).build();

    /// Renews leases if this node leads.
    ///
    /// @param callback runs once, on any thread
    void renew(RenewRequest request, Consumer<RenewReply> callback);
}
