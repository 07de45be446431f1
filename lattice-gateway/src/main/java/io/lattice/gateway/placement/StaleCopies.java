package io.lattice.gateway.placement;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node from serving and backing up a tenant that another group holds at a higher epoch than
/// the catalog knows of. That happens when the catalog has gone back in time together with the first
/// group. The nodes of such a group have restarted, so each node asks the groups at its start. It goes on
/// until all have responded and no tenant is withheld.
///
/// The default tenant is never withheld, because administrators need it for the repair.
///
/// An instance is started and closed once. After the first round, it runs on a virtual thread.
public final class StaleCopies implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StaleCopies.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final ClusterCatalog catalog;
    private final ManifestSource manifests;
    private final LiveTenants tenants;
    private final Thread thread =
            Thread.ofVirtual().name("lattice-stale-copies").unstarted(this::run);

    /// The groups that have responded without a later copy.
    private final Set<String> cleared = new HashSet<>();

    public StaleCopies(ClusterCatalog catalog, ManifestSource manifests, LiveTenants tenants) {
        this.catalog = catalog;
        this.manifests = manifests;
        this.tenants = tenants;
    }

    /// Makes the first round, which waits for [ClusterCatalog#SURVEY_TIMEOUT] at most.
    public void start() throws InterruptedException {
        if (manifests.current().groups().size() > 1 && !round()) {
            thread.start();
        }
    }

    private void run() {
        try {
            do {
                Thread.sleep(PAUSE);
            } while (!round());
        } catch (InterruptedException e) {
            LOG.debug("the node stops", e);
        }
    }

    /// Asks the groups that are not cleared yet, and returns whether all are now.
    private boolean round() throws InterruptedException {
        Manifest manifest = manifests.current();
        List<Map.Entry<String, Manifest.Tenant>> all = List.copyOf(manifest.tenants().entrySet());
        List<Integer> keyspaces = all.stream().map(tenant -> tenant.getValue().keyspace()).toList();
        Set<String> open = new HashSet<>(manifest.groups().keySet());
        open.removeAll(cleared);
        catalog.survey(open, _ -> keyspaces)
                .forEach((group, state) -> {
                    Map<String, Long> later = new HashMap<>();
                    for (int i = 0; i < all.size(); i++) {
                        Manifest.Tenant tenant = all.get(i).getValue();
                        KeyspaceState held = state.getKeyspaces(i);
                        Residence residence = held.getResidence();
                        if (!tenant.group().equals(group)
                                && held.getUsed()
                                && Keyspace.isResident(residence)
                                && residence.getTenantId().equals(tenant.id())
                                && residence.getSince() > tenant.stay().since()) {
                            later.put(all.get(i).getKey(), residence.getSince());
                        }
                    }
                    tenants.withhold(group, later);
                    if (later.isEmpty()) {
                        cleared.add(group);
                    }
                });
        return cleared.containsAll(open);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
