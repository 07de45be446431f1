package io.lattice.gateway.admission;

import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.command.Command;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;

/// The routing information that a tenant's commands carry: its keyspace and its routing epoch.
///
/// @param keyspace the number that prefixes every key of the tenant in the store
/// @param epoch the version of the tenant's routing entry, which assigns the tenant to a Raft
///     group; replicated with each command
/// @param since the routing epoch at which the tenant came to that group, or 0 if it has always been
///     there
/// @param tenantId distinguishes the tenant from other owners of its name; empty for the original one
public record Route(int keyspace, long epoch, long since, String tenantId) {
    /// Creates the route of a tenant that has always been in its group.
    public Route(int keyspace, long epoch) {
        this(keyspace, epoch, 0, "");
    }

    /// Returns the route that a manifest gives a tenant.
    public static Route of(Manifest.Tenant tenant) {
        return new Route(
                tenant.keyspace(), tenant.routingEpoch(), tenant.stay().since(), tenant.id());
    }

    /// Returns whether a group has the tenant that this route leads to. It does not if the replica
    /// lags behind the route, if the route is older than the tenant's stay, or if the data has another owner.
    public boolean leadsTo(Keyspace state) {
        return leadsTo(state.residence());
    }

    /// Does the same for a keyspace's residence.
    public boolean leadsTo(Residence residence) {
        return Keyspace.isResident(residence)
                && residence.getSince() >= since
                && epoch >= residence.getSince()
                && residence.getTenantId().equals(tenantId);
    }

    /// Returns whether a keyspace has this tenant's data from a backup, which has no record of the stay.
    ///
    /// @param used whether the keyspace has ever stored anything
    public boolean adopts(Residence residence, boolean used) {
        return residence.getState() == Residence.State.SERVING
                && residence.getSince() == 0
                && residence.getTenantId().equals(tenantId)
                && (used || !tenantId.isEmpty());
    }

    /// Returns a command builder with the keyspace and epoch set. The caller adds the operation.
    public Command.Builder command() {
        return Command.newBuilder().setKeyspace(keyspace).setRoutingEpoch(epoch);
    }
}
