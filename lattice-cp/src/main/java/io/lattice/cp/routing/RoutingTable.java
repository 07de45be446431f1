package io.lattice.cp.routing;

import io.lattice.cp.manifest.ManifestSource;
import java.util.Optional;

/// Maps tenant names to the location of their data, according to the latest manifest (the cluster's
/// tenants and Raft groups). Thread-safe.
public final class RoutingTable {
    /// The location of a tenant's data.
    ///
    /// @param keyspace the id that the tenant's keys begin with
    /// @param group the Raft group that holds it
    /// @param epoch the routing epoch that commands sent by this route must carry
    public record Route(int keyspace, String group, RoutingEpoch epoch) {}

    private final ManifestSource source;

    /// Creates a table backed by the given manifest source.
    public RoutingTable(ManifestSource source) {
        this.source = source;
    }

    /// Returns the tenant's route, or empty if the manifest has no such tenant.
    public Optional<Route> route(String tenant) {
        return Optional.ofNullable(source.current().tenants().get(tenant))
                .map(entry ->
                        new Route(
                                entry.keyspace(),
                                entry.group(),
                                new RoutingEpoch(entry.routingEpoch())));
    }
}
