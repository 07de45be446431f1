package io.lattice.server.record;

import io.lattice.gateway.inspect.LoadRows;
import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.TenantLoad;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// Applies the access rules of `lattice top` to an interval, and removes the names of erased tenants from it.
final class Visibility {
    private Visibility() {}

    /// Returns an interval that names only tenants with some ids. The sums of the others stay.
    static Interval ofExisting(Interval interval, Set<Long> existing) {
        Predicate<Long> kept = id -> id == 0 || existing.contains(id);
        Interval.Builder known = interval.toBuilder().clearTenants().clearEvents();
        for (TenantLoad load : interval.getTenantsList()) {
            known.addTenants(kept.test(load.getId()) ? load : LoadSummary.anonymous(load));
        }
        interval.getEventsList().stream()
                .filter(event -> kept.test(event.getTenantId()))
                .forEach(known::addEvents);
        return known.build();
    }

    /// Returns what a client may see of an interval that names only existing tenants.
    ///
    /// @param isOfOwnGroup tests whether a node belongs to the group of the client's tenant
    static Interval to(Viewer viewer, Interval interval, Predicate<String> isOfOwnGroup) {
        if (viewer.seesAllClients()) {
            return interval;
        }
        Interval.Builder seen = interval.toBuilder().clearTenants();
        String own = viewer.tenant().name();
        boolean othersInTrouble = false;
        for (TenantLoad load : interval.getTenantsList()) {
            if (load.getName().equals(own)) {
                seen.addTenants(load);
            } else if (viewer.isAdministrator()) {
                // The node's calls by method are in its metrics too, but those of a tenant are not.
                seen.addTenantsBuilder()
                        .setName(load.getName())
                        .setId(load.getId())
                        .setTotal(load.getTotal());
                seen.addTenants(LoadSummary.anonymous(load).toBuilder().clearTotal());
            } else if (load.getName().isEmpty()) {
                LoadRow others = LoadRows.total(LoadRows.ordinary(List.of(load)));
                othersInTrouble |= others.getSlowCalls() + LoadRows.failed(others) > 0;
            }
        }
        if (viewer.isAdministrator()) {
            return seen.build();
        }
        if (!interval.getSickness().isEmpty()) {
            // The evidence may concern another group of the node.
            seen.setSickness("only an administrator sees the evidence");
        }
        seen.setUnlistedTrouble(othersInTrouble && seen.getTenantsCount() == 0)
                .clearResources()
                .clearMoreEvents()
                .clearEvents()
                .clearPeers();
        interval.getEventsList().stream()
                .filter(event -> concerns(event, viewer))
                .forEach(seen::addEvents);
        interval.getPeersList().stream()
                .filter(peer -> isOfOwnGroup.test(peer.getNode()))
                .forEach(seen::addPeers);
        return seen.build();
    }

    private static boolean concerns(RecordEvent event, Viewer viewer) {
        return (event.getTenant().isEmpty() || viewer.sees(event.getTenant()))
                && (event.getGroup().isEmpty() || event.getGroup().equals(viewer.tenant().group()));
    }
}
