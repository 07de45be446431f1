package io.lattice.server.placement;

import io.lattice.proto.peer.NameRecord;
import java.util.List;

/// What this node remembers of the names that have left the manifest. Thread-safe.
public interface FormerNames {
    /// The id under which a node routes a tenant without an id whose name has returned for other clients.
    /// No data has it, so the former owner's data counts as foreign.
    String NEW_OWNER = "new-owner";

    /// Returns the records of the nodes, the groups or the tenants that have left.
    List<NameRecord> gone(NameRecord.Kind kind);

    /// Returns whether a tenant without an id is not the one that had its name before.
    boolean hasNewOwner(String tenant);

    /// Returns whether a node or a group of this name was removed.
    default boolean wasRemoved(NameRecord.Kind kind, String name) {
        return gone(kind).stream().anyMatch(known -> known.getName().equals(name));
    }
}
