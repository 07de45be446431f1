package io.lattice.cp.routing;

/// A counter of a tenant's moves between Raft groups. Every replicated command carries the epoch
/// under which it was routed, so a command routed before a move is rejected after it. This version
/// does not move tenants: it rejects a manifest that changes a tenant's group.
///
/// @param value positive; higher is later
public record RoutingEpoch(long value) {
    public RoutingEpoch {
        if (value < 1) {
            throw new IllegalArgumentException(
                    "invalid routing epoch " + value + ": expected 1 or more");
        }
    }
}
