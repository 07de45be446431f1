package io.lattice.gateway.admission;

import io.lattice.proto.command.Command;
import io.lattice.statemachine.keyspace.Keyspace;

/// The routing information that a tenant's commands carry: its keyspace and its routing epoch.
///
/// @param keyspace the number that prefixes every key of the tenant in the store
/// @param epoch the version of the tenant's routing entry, which assigns the tenant to a Raft
///     group; replicated with each command
/// @param since the routing epoch at which the tenant came to that group, or 0 if it has always been
///     there
public record Route(int keyspace, long epoch, long since) {
    /// Creates the route of a tenant that has always been in its group.
    public Route(int keyspace, long epoch) {
        this(keyspace, epoch, 0);
    }

    /// Returns whether a group has the tenant that this route leads to. It does not if the replica
    /// lags behind the route, or if the route is older than the tenant's stay.
    public boolean leadsTo(Keyspace state) {
        return state.isResidentSince(since) && epoch >= state.residence().getSince();
    }

    /// Returns a command builder with the keyspace and epoch set. The caller adds the operation.
    public Command.Builder command() {
        return Command.newBuilder().setKeyspace(keyspace).setRoutingEpoch(epoch);
    }
}
