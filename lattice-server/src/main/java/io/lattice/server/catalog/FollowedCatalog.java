package io.lattice.server.catalog;

import io.grpc.Deadline;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.server.placement.CatalogStore;
import java.io.IOException;

/// The catalog that a node's manifest follows. Thread-safe.
public sealed interface FollowedCatalog extends CatalogStore
        permits OwnCatalog, ControlPlaneCatalog {
    /// Adds the handlers of the catalog's methods to the service.
    void addTo(GroupsService service);

    /// Starts to follow the catalog. The node's first groups must be open.
    ///
    /// @throws IOException if this version cannot read the catalog
    void start() throws IOException, InterruptedException;

    /// Reads the catalog into this node's manifest now, for a caller that waits until a deadline.
    void refresh(Deadline deadline) throws InterruptedException;

    /// Returns whether the manifest was confirmed recently enough to take members out of a group.
    boolean isFresh();

    /// Returns whether the manifest is recent enough to decide on a call. Never blocks.
    ///
    /// @param confirmed whether the call needs a manifest that has just been confirmed
    boolean isCurrent(boolean confirmed);

    /// Ends what [#start] has started.
    void stop();
}
