package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Revision;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/// Words lists of nodes and tenants.
final class Phrases {
    private static final int TENANTS_MAX = 10;

    private Phrases() {}

    /// Returns "a", "a and b" or "a, b and c".
    static String list(Collection<String> items) {
        List<String> all = List.copyOf(items);
        return all.size() < 2
                ? String.join("", all)
                : String.join(", ", all.subList(0, all.size() - 1)) + " and " + all.getLast();
    }

    static String saved(Map<String, SavedCluster.Tenant> tenants) {
        return tenants(
                Maps.transformValues(
                        tenants,
                        tenant ->
                                "up to revision %d of %s"
                                        .formatted(
                                                tenant.revision(),
                                                Moments.format(tenant.data().last().second()))));
    }

    static String stored(Map<String, TenantData> tenants) {
        return tenants(
                Maps.transformValues(
                        Maps.filterValues(tenants, Phrases::isWritten),
                        tenant -> "up to revision " + tenant.getRevision()));
    }

    static boolean isWritten(TenantData tenant) {
        return tenant.getRevision() > Revision.EMPTY;
    }

    private static String tenants(Map<String, String> extents) {
        List<String> named = new ArrayList<>();
        for (String name : Iterables.limit(new TreeSet<>(extents.keySet()), TENANTS_MAX)) {
            named.add(
                    (name.equals(StandaloneManifest.CATALOG) ? "the catalog" : "tenant " + name)
                            + " "
                            + extents.get(name));
        }
        if (extents.size() > TENANTS_MAX) {
            named.add(extents.size() - TENANTS_MAX + " more");
        }
        return named.isEmpty() ? "no keys" : list(named);
    }
}
