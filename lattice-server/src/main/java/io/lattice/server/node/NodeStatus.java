package io.lattice.server.node;

import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.health.NodeHealth;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports this node's state to the health endpoints: leadership, alarms, readiness, and whether
/// reads succeed. Leadership and reads are reported as healthy only if they are healthy in every
/// Raft group in which the node serves tenants. Alarms, and the loss of a followed etcd, are
/// reported only for the default tenant.
/// Thread-safe.
final class NodeStatus implements NodeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStatus.class);

    private final HostedGroups groups;
    private final LiveTenants tenants;
    private final ManifestSource manifests;
    private final PendingJoins joins;
    private volatile boolean serving;

    NodeStatus(
            HostedGroups groups,
            LiveTenants tenants,
            ManifestSource manifests,
            PendingJoins joins) {
        this.joins = joins;
        this.groups = groups;
        this.tenants = tenants;
        this.manifests = manifests;
    }

    /// Sets whether the node accepts requests. Initially it does not.
    void serving(boolean takesRequests) {
        serving = takesRequests;
    }

    @Override
    public boolean hasLeader() {
        Collection<HostedGroup> served = needed();
        return (!served.isEmpty() || groups.isSpare())
                && served.stream().allMatch(HostedGroup::hasLeader)
                && !ofDefaultTenant((group, tenant) -> group.api().isCutOff(tenant.keyspace()))
                        .orElse(false);
    }

    /// Returns the served groups that have tenants, or all if none has. No client misses an empty group.
    private Collection<HostedGroup> needed() {
        Collection<HostedGroup> served = groups.served();
        List<HostedGroup> used =
                served.stream().filter(group -> !tenants.get().of(group.name()).isEmpty()).toList();
        return used.isEmpty() ? served : used;
    }

    /// Returns the alarms of the default tenant only. Tenants can raise alarms themselves, and
    /// another tenant must not be able to mark the node unhealthy for all clients.
    @Override
    public List<String> alarms() {
        return ofDefaultTenant((group, tenant) ->
                        group.raft().store().alarms(tenant.keyspace()).stream()
                                .map(alarm -> alarm.getAlarm().name())
                                .distinct()
                                .toList())
                .orElse(List.of());
    }

    /// Runs a query on the default tenant. Returns empty if this node does not serve that tenant,
    /// or its store is unavailable.
    private <T> Optional<T> ofDefaultTenant(BiFunction<HostedGroup, Tenant, T> question) {
        Tenant tenant = tenants.get().defaultTenant();
        if (tenant == null) {
            return Optional.empty();
        }
        try {
            return groups.served().stream()
                    .filter(group -> group.name().equals(tenant.group()))
                    .findFirst()
                    .map(group -> question.apply(group, tenant));
        } catch (StoreUnavailableException e) {
            LOG.debug("there is no status while a snapshot is being installed", e);
            return Optional.empty();
        }
    }

    /// Tests a read in every served group, and reports the reason of the first failure. A node that
    /// serves no group passes the serializable test, so it counts as alive.
    @Override
    public void read(boolean linearizable, Consumer<@Nullable String> result) {
        List<HostedGroup> served = List.copyOf(linearizable ? needed() : groups.served());
        if (linearizable && served.isEmpty() && !groups.isSpare()) {
            result.accept(
                    "this node serves no Raft group: it has not joined one yet, or has left its last one");
        } else if (linearizable && isDamaged()) {
            // The node still counts as alive, because a restart does not repair it.
            result.accept(ErrorMapper.DAMAGED.getDescription());
        } else {
            read(served, linearizable, result);
        }
    }

    private static void read(
            List<HostedGroup> left, boolean linearizable, Consumer<@Nullable String> result) {
        if (left.isEmpty()) {
            result.accept(null);
            return;
        }
        HostedGroup group = left.getFirst();
        Consumer<@Nullable String> next =
                failure -> {
                    if (failure != null) {
                        result.accept(failure);
                    } else {
                        read(left.subList(1, left.size()), linearizable, result);
                    }
                };
        if (!linearizable) {
            next.accept(readStore(group));
            return;
        }
        group.api()
                .gate()
                .await(
                        () -> next.accept(readStore(group)),
                        refusal -> next.accept(refusal.getStatus().getDescription()));
    }

    /// Tests whether a group's store can be read.
    ///
    /// @return the error message that a client would receive, or null if the store can be read
    private static @Nullable String readStore(HostedGroup group) {
        try (ReadView view = group.raft().store().view()) {
            long _ = view.appliedIndex();
            return null;
        } catch (StoreUnavailableException e) {
            return ErrorMapper.status(e).getDescription();
        }
    }

    @Override
    public Readiness readiness() {
        long epoch = tenants.get().routingEpoch();
        return new Readiness(
                manifests.state().allowsLinearizable(),
                epoch > 0,
                hasLeader(),
                serving,
                manifests.current().digest(),
                epoch,
                manifests.age().toSeconds());
    }

    @Override
    public boolean learns() {
        return !joins.isEmpty() || groups.served().stream().anyMatch(group -> group.api().learns());
    }

    @Override
    public boolean isCorrupt() {
        return isDamaged()
                || ofDefaultTenant((group, tenant) -> group.api().isCorrupt(tenant.keyspace()))
                        .orElse(false);
    }

    private boolean isDamaged() {
        return groups.all().stream().anyMatch(group -> group.raft().health().isDamaged());
    }

    @Override
    public Map<String, String> versions() {
        return etcdVersions();
    }

    static Map<String, String> etcdVersions() {
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("etcdserver", MaintenanceService.ETCD_VERSION);
        versions.put("etcdcluster", MaintenanceService.STORAGE_VERSION);
        versions.put("storage", MaintenanceService.STORAGE_VERSION);
        return versions;
    }
}
