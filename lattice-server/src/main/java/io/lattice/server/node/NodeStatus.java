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

/// What the health endpoints are told about this node. Thread-safe.
final class NodeStatus implements NodeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStatus.class);

    private final HostedGroups groups;
    private final LiveTenants tenants;
    private final ManifestSource manifests;
    private volatile boolean serving;

    NodeStatus(HostedGroups groups, LiveTenants tenants, ManifestSource manifests) {
        this.groups = groups;
        this.tenants = tenants;
        this.manifests = manifests;
    }

    /// From now on the node takes requests, or takes none. It takes none at first.
    void serving(boolean takesRequests) {
        serving = takesRequests;
    }

    @Override
    public boolean hasLeader() {
        Collection<HostedGroup> served = groups.served();
        return !served.isEmpty() && served.stream().allMatch(HostedGroup::hasLeader);
    }

    /// The default tenant's. Others may not take this node from everybody: they raise alarms themselves.
    @Override
    public List<String> alarms() {
        return ofDefaultTenant((group, tenant) ->
                        group.raft().store().alarms(tenant.keyspace()).stream()
                                .map(alarm -> alarm.getAlarm().name())
                                .distinct()
                                .toList())
                .orElse(List.of());
    }

    /// Empty if it isn't served here.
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
            LOG.debug("nothing to be seen while a snapshot is taken up", e);
            return Optional.empty();
        }
    }

    /// Of every group: the first that can't be read tells why. A node that serves none is alive.
    @Override
    public void read(boolean linearizable, Consumer<@Nullable String> result) {
        List<HostedGroup> served = List.copyOf(groups.served());
        if (linearizable && served.isEmpty()) {
            result.accept("this node serves no Raft group yet, or no more");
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
        group.gate()
                .await(
                        () -> next.accept(readStore(group)),
                        refusal -> next.accept(refusal.getStatus().getDescription()));
    }

    /// @return what a client would be told; null if the store can be read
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
        return groups.served().stream().anyMatch(HostedGroup::learns);
    }

    @Override
    public boolean isCorrupt() {
        return ofDefaultTenant((group, tenant) -> group.isCorrupt(tenant.keyspace())).orElse(false);
    }

    @Override
    public Map<String, String> versions() {
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("etcdserver", MaintenanceService.ETCD_VERSION);
        versions.put("etcdcluster", MaintenanceService.STORAGE_VERSION);
        versions.put("storage", MaintenanceService.STORAGE_VERSION);
        return versions;
    }
}
