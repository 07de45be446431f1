package io.lattice.server.observability;

import io.lattice.gateway.admission.Tenant;
import java.util.List;
import java.util.Set;

/// The part of a node's state that is cheap enough to read every few seconds, for its trends and its record. A [NodeSnapshot]
/// has the rest.
///
/// @param spaces the tenants of the groups whose stores can be read
public record PolledState(
        List<NodeSnapshot.Group> groups, List<Space> spaces, long watchers, long leases) {
    /// The space that one tenant takes.
    ///
    /// @param storedBytes what counts against its quota; 0 if it has none
    public record Space(
            Tenant tenant, long storedBytes, long compactRevision, Set<String> alarms) {}
}
