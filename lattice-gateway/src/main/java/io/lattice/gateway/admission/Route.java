package io.lattice.gateway.admission;

import io.lattice.proto.command.Command;

/// The routing information that a tenant's commands carry: its keyspace and its routing epoch.
///
/// @param keyspace the number that prefixes every key of the tenant in the store
/// @param epoch the version of the tenant's routing entry, which assigns the tenant to a Raft
///     group; replicated with each command
public record Route(int keyspace, long epoch) {
    /// Returns a command builder with the keyspace and epoch set. The caller adds the operation.
    public Command.Builder command() {
        return Command.newBuilder().setKeyspace(keyspace).setRoutingEpoch(epoch);
    }
}
