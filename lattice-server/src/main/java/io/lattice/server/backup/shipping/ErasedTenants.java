package io.lattice.server.backup.shipping;

import com.google.common.collect.Iterables;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deletes the backups of tenants whose erasure is older than the retention. If a name is in use, only the leader of
/// that tenant looks at its folder, because it knows which timeline is alive. Any leader looks at the other folders.
///
/// One thread uses an instance.
final class ErasedTenants {

    private static final Logger LOG = LoggerFactory.getLogger(ErasedTenants.class);

    private final Shipping shipping;
    private long dueNanos;

    ErasedTenants(Shipping shipping) {
        this.shipping = shipping;
        this.dueNanos = shipping.clock().nanoTime();
    }

    void pruneIfDue(List<HostedTenant> led) throws InterruptedException {
        long now = shipping.clock().nanoTime();
        if (now - dueNanos < 0 || shipping.ownership().isInDoubt()) {
            return;
        }
        dueNanos = now + shipping.schedule().upkeepNanos();
        Map<String, Keyspace> states =
                led.stream()
                        .collect(
                                Collectors.toMap(
                                        tenant -> tenant.tenant().name(), HostedTenant::state));
        try {
            for (String name : Catalog.tenantFolders(shipping.store())) {
                Keyspace state = states.get(name);
                if (state == null) {
                    if (!shipping.cluster().hasTenant(name)) {
                        prune(name, "");
                    }
                } else if (state.isUnused() || HostedTenant.isRestorable(state.backup())) {
                    // Until then, a tenant that was restored from before its erasure has no other
                    // backup.
                    prune(name, state.backup().getTimeline());
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "could not delete the expired backups of erased tenants: {} (this is retried; if it persists, check that the node may delete objects in the backup location)",
                    e.getMessage());
        }
    }

    /// Prunes one folder.
    ///
    /// @param current the id of the timeline that is being written there, or empty
    private void prune(String name, String current) throws IOException, InterruptedException {
        ObjectStore store = shipping.store();
        TenantFolder folder = TenantFolder.list(store, name);
        long estimate = shipping.expiry().estimate();
        if (folder.erasures().stream().noneMatch(erasure -> erasure.second() < estimate)) {
            return;
        }
        long oldest = shipping.expiry().oldestSecond();
        Owners owners = shipping.ownership().requireOwned(store, false);
        if (!owners.contenders().isEmpty()) {
            return;
        }
        Set<String> displaced = owners.besides(owners.owner());
        List<Timeline> kept = new ArrayList<>();
        for (Timeline timeline : Catalog.timelines(store, folder.timelines())) {
            ErasureMark erasure = folder.erasureOf(timeline, id -> !folder.isOnlyOf(displaced, id));
            if (erasure == null
                    || erasure.second() >= oldest
                    || timeline.id().id().equals(current)
                    || shipping.ownership().isDisputed(folder, timeline.id())) {
                kept.add(timeline);
            } else {
                delete(timeline);
                folder.forget(store, timeline.id());
                LOG.info(
                        "deleted the expired backup timeline {}: {}",
                        timeline.id(),
                        erasure.describe());
            }
        }
        folder.forgetErasures(store, kept, oldest);
    }

    /// The bases go first, so that an interruption leaves no chain with holes.
    private void delete(Timeline timeline) throws IOException {
        for (ObjectName name :
                Iterables.<ObjectName>concat(timeline.bases(), timeline.segments())) {
            shipping.store().delete(timeline.id().path(name));
        }
    }
}
