package io.lattice.server.node;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.ratis.RaftView;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.ImportProgress;
import io.lattice.server.adoption.AdoptionVerdict;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.PolledState;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.QuotaSize;
import io.lattice.statemachine.watch.WatchCensus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects a node's state. It is the one source of the metrics, the status page, `lattice status` and the record. The keys of
/// each tenant are counted periodically, and a snapshot brings those counts up to date as far as that is quick. Shortly after a
/// start, the key count of a large tenant may be an estimate. Thread-safe.
final class NodeMeter {
    private static final Logger LOG = LoggerFactory.getLogger(NodeMeter.class);

    /// After this time, a poll counts only the default tenant's keys. The other tenants keep their
    /// last counts.
    private static final long POLL_COUNT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    /// The minimum pause after a key count, as a multiple of the time that the count took.
    private static final int COUNT_PAUSE_FACTOR = 200;

    /// The maximum number of keys to count by scanning (about 50 ms of work) while the store does
    /// not know its key counts yet.
    private static final int KEYS_COUNTED_MAX = 100_000;

    /// A placeholder revision that forces a recount, used when a count may be an estimate.
    private static final long PERHAPS_ESTIMATED = -1;

    private final LatticeConfig config;
    private final HostedGroups groups;
    private final LiveTenants tenants;
    private final Manifests manifests;
    private final ImportProgress imports;
    private final NodeObserver observer;
    private final Map<String, Counted> counted = new ConcurrentHashMap<>();

    // Confined to the observer's thread.
    private long countedNanos = System.nanoTime();
    private long countWaitNanos;

    private final AppliedTotals applied = new AppliedTotals();
    private final Map<String, Stored> lastStored = new ConcurrentHashMap<>();

    /// The figures read from one group's store.
    private record Stored(
            Map<String, PublishMember> published,
            List<NodeSnapshot.Tenant> tenants,
            long bytes,
            long liveBytes,
            QuotaSize counted,
            int leases) {
        static final Stored NOTHING = new Stored(Map.of(), List.of(), 0, 0, new QuotaSize(0, 0), 0);
    }

    /// A tenant's number of keys at a revision.
    private record Counted(int keyspace, long revision, long keys) {
        boolean isOf(Tenant tenant, long asked) {
            return keyspace == tenant.keyspace() && revision == asked;
        }
    }

    NodeMeter(NodeContext node, HostedGroups groups, Manifests manifests, NodeObserver observer) {
        this.config = node.config();
        this.groups = groups;
        this.tenants = node.tenants();
        this.manifests = manifests;
        this.imports = node.access().adminParts().backups().imports();
        this.observer = observer;
    }

    /// Counts the keys of the tenants that have changed. Called periodically.
    void countKeys() {
        long began = System.nanoTime();
        if (began - countedNanos < countWaitNanos) {
            return;
        }
        counted.keySet().removeIf(name -> tenants.get().named(name) == null);
        groups.all().forEach(this::countChanged);
        countedNanos = System.nanoTime();
        countWaitNanos = (countedNanos - began) * COUNT_PAUSE_FACTOR;
    }

    private void countChanged(HostedGroup group) {
        StateStore store = group.raft().store();
        try (ReadView view = store.view()) {
            for (Tenant tenant : tenants.get().of(group.name())) {
                countIfChanged(store, view, tenant);
            }
        }
    }

    private void countIfChanged(StateStore store, ReadView view, Tenant tenant) {
        long revision = view.revision(tenant.keyspace());
        try {
            counted.compute(
                    tenant.name(),
                    (_, last) ->
                            last != null && last.isOf(tenant, revision)
                                    ? last
                                    : new Counted(
                                            tenant.keyspace(),
                                            view.knowsCounts() ? revision : PERHAPS_ESTIMATED,
                                            count(store, view, tenant)));
        } catch (DamagedFileException e) {
            LOG.debug("a damaged store keeps its last count of keys", e);
        }
    }

    /// Counts a tenant's keys. Shortly after startup the store does not know its counts, so the
    /// keys are scanned. Beyond the scan limit, the result is RocksDB's estimate for all tenants,
    /// scaled by this tenant's fraction of the bytes.
    private long count(StateStore store, ReadView view, Tenant tenant) {
        KeyReader reader = view.keyspace(tenant.keyspace());
        KeyRange all = KeyRange.all(tenant.keyspace());
        if (view.knowsCounts()) {
            return reader.count(all, reader.revision());
        }
        int[] count = {0};
        reader.scanHeaders(all, (_, _) -> ++count[0] < KEYS_COUNTED_MAX);
        if (count[0] < KEYS_COUNTED_MAX) {
            return count[0];
        }
        long allBytes =
                tenants.get().of(tenant.group()).stream()
                        .mapToLong(t -> store.keyspaceBytes(t.keyspace(), true))
                        .sum();
        double part =
                allBytes == 0
                        ? 0
                        : (double) store.keyspaceBytes(tenant.keyspace(), true) / allBytes;
        return Math.max(count[0], Math.round(store.estimatedKeys() * part));
    }

    /// Returns the bound on what all tenants store together, or 0 if one of them has no quota.
    private long totalQuota(List<NodeSnapshot.Tenant> held) {
        if (held.isEmpty()) {
            return config.limits().backendQuotaBytes();
        }
        long[] quotas = held.stream().mapToLong(tenant -> tenant.usage().quotaBytes()).toArray();
        return Longs.contains(quotas, 0)
                ? 0
                : Arrays.stream(quotas).reduce(0, LongMath::saturatedAdd);
    }

    /// Returns the node's current state. While a group installs a snapshot from its leader, the
    /// last known storage figures of that group are reported.
    NodeSnapshot snapshot() {
        long countUntilNanos = System.nanoTime() + POLL_COUNT_NANOS_MAX;
        List<NodeSnapshot.Group> looked = new ArrayList<>();
        List<NodeSnapshot.Tenant> held = new ArrayList<>();
        long bytes = 0;
        long liveBytes = 0;
        long countedBytes = 0;
        long countedInUseBytes = 0;
        int leases = 0;
        int watchStreams = 0;
        WatchCensus watchers = WatchCensus.NONE;
        for (HostedGroup group : groups.all()) {
            Stored stored = stored(group, countUntilNanos);
            looked.add(group(group, stored.published()));
            held.addAll(stored.tenants());
            bytes += stored.bytes();
            liveBytes += stored.liveBytes();
            countedBytes += stored.counted().bytes();
            countedInUseBytes += stored.counted().inUseBytes();
            leases += stored.leases();
            watchStreams += group.api().watches().activeStreams();
            watchers = watchers.plus(group.raft().watches().census());
        }

        return new NodeSnapshot(
                new NodeSnapshot.Identity(
                        config.cluster().name(),
                        config.cluster().nodeId(),
                        memberId(),
                        BuildVersion.lattice(),
                        MaintenanceService.ETCD_VERSION,
                        observer.drain()),
                looked,
                controlPlane(),
                new NodeSnapshot.Storage(
                        bytes,
                        liveBytes,
                        new QuotaSize(countedBytes, countedInUseBytes),
                        totalQuota(held),
                        applied.sum()),
                ReportedTenants.of(
                        held, config.tenants().defaultTenant(), config.telemetry().tenantsMax()),
                held.size(),
                leases,
                watchStreams,
                watchers);
    }

    /// Returns this node's member id in its first group, or an empty string if it has no group.
    private String memberId() {
        return groups.all().stream()
                .findFirst()
                .map(group -> NodeObserver.memberId(group, group.raft().view().raftId()))
                .orElse("");
    }

    /// Returns the part of the state that needs no scan and no file.
    PolledState poll() {
        List<NodeSnapshot.Group> looked = new ArrayList<>();
        List<PolledState.Space> spaces = new ArrayList<>();
        long watchers = 0;
        long leases = 0;
        for (HostedGroup group : groups.all()) {
            try {
                looked.add(group(group, Map.of()));
                watchers += group.raft().watches().census().watchers();
                StateStore store = group.raft().store();
                try (ReadView view = store.view()) {
                    tenants.get()
                            .of(group.name())
                            .forEach(tenant -> spaces.add(space(store, view, tenant)));
                    leases += store.leaseCount();
                }
            } catch (IllegalStateException e) {
                LOG.debug("a group is closing, or a snapshot is being installed", e);
            }
        }
        return new PolledState(looked, spaces, watchers, leases);
    }

    private static PolledState.Space space(StateStore store, ReadView view, Tenant tenant) {
        int keyspace = tenant.keyspace();
        List<AlarmMember> alarms = view.alarms(keyspace);
        return new PolledState.Space(
                tenant,
                tenant.quota().storedBytes() == 0 ? 0 : store.keyspaceBytes(keyspace, true),
                view.compactRevision(keyspace),
                alarms.isEmpty()
                        ? Set.of()
                        : alarms.stream()
                                .map(alarm -> alarm.getAlarm().name())
                                .collect(Collectors.toSet()));
    }

    /// Returns the state of a group.
    NodeSnapshot.Group group(HostedGroup group) {
        try (ReadView view = group.raft().store().view()) {
            return group(group, view.members());
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return group(group, Map.of());
        }
    }

    private NodeSnapshot.Group group(HostedGroup group, Map<String, PublishMember> published) {
        GroupHandle raft = group.raft();
        return new NodeSnapshot.Group(
                group.name(),
                consensus(group, published),
                group.member().durability().name().toLowerCase(Locale.ROOT),
                raft.health().sickness(raft.view().raftId()).orElse(null),
                raft.damagedNodes(),
                raft.featureLevel(),
                raft.lastRepair().orElse(null));
    }

    /// Returns the state of a tenant, with a current count of its keys if the store knows it.
    ///
    /// @throws StoreUnavailableException while a snapshot is being installed
    NodeSnapshot.Tenant tenant(HostedTenant hosted) {
        StateStore store = hosted.group().store();
        try (ReadView view = store.view()) {
            if (view.knowsCounts()) {
                countIfChanged(store, view, hosted.tenant());
            }
            return tenant(hosted, view);
        }
    }

    private NodeSnapshot.ControlPlane controlPlane() {
        return new NodeSnapshot.ControlPlane(
                manifests.source().state(),
                manifests.source().age().toMillis() / 1e3,
                tenants.get().routingEpoch(),
                manifests.source().current().digest(),
                manifests.isRefusing());
    }

    private NodeSnapshot.Consensus consensus(
            HostedGroup group, Map<String, PublishMember> published) {
        GroupHandle raft = group.raft();
        RaftView view = raft.view();
        RaftMetrics metrics = raft.metrics();
        String leader = view.leader();
        return new NodeSnapshot.Consensus(
                leader == null ? null : GroupHandle.Member.nodeOf(leader),
                view.isReadyLeader(),
                view.isListener(),
                leader != null
                        && manifests.source().state().allowsLinearizable()
                        && observer.canLinearize(group.name()),
                view.term(),
                new NodeSnapshot.Log(
                        view.lastIndex(),
                        view.flushedIndex(),
                        view.committedIndex(),
                        view.appliedIndex()),
                metrics.leaderChanges(),
                raft.proposer().waitingCommands(),
                raft.members().stream()
                        .map(member -> {
                            PublishMember details = published.get(member.nodeId());
                            return new NodeSnapshot.Member(
                                    member.nodeId(),
                                    member.address(),
                                    details == null ? List.of() : details.getClientUrlsList(),
                                    member.listener(),
                                    metrics.lagEntries(member.raftId()));
                        })
                        .toList());
    }

    private Stored stored(HostedGroup group, long countUntilNanos) {
        try {
            StateStore store = group.raft().store();
            try (ReadView view = store.view()) {
                for (Tenant tenant : tenants.get().of(group.name())) {
                    if (view.knowsCounts()
                            && (System.nanoTime() - countUntilNanos < 0
                                    || tenant.name().equals(config.tenants().defaultTenant()))) {
                        countIfChanged(store, view, tenant);
                    }
                }
                lastStored.put(
                        group.name(),
                        new Stored(
                                view.members(),
                                tenants.get().of(group.name()).stream()
                                        .map(t -> tenant(new HostedTenant(t, group.raft()), view))
                                        .toList(),
                                store.sizeBytes(),
                                store.liveBytes(),
                                store.quotaSize(),
                                store.leaseCount()));
                applied.poll(group.name(), store::operations);
            }
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
        }
        return lastStored.getOrDefault(group.name(), Stored.NOTHING);
    }

    private NodeSnapshot.Tenant tenant(HostedTenant hosted, ReadView view) {
        Tenant tenant = hosted.tenant();
        StateStore store = hosted.group().store();
        Counted last = counted.get(tenant.name());
        return new NodeSnapshot.Tenant(
                tenant.name(),
                view.revision(tenant.keyspace()),
                Math.max(0, view.compactRevision(tenant.keyspace())),
                last == null ? 0 : last.keys(),
                // Another thread may have counted a later revision meanwhile.
                last != null
                        && last.keyspace() == tenant.keyspace()
                        && last.revision() >= view.revision(tenant.keyspace()),
                new NodeSnapshot.TenantUsage(
                        store.keyspaceBytes(tenant.keyspace(), true),
                        tenant.quota().storedBytes(),
                        tenant.meter().calls(),
                        tenant.meter().throttled(),
                        store.leaseCount(tenant.keyspace())),
                view.keyspaces().get(tenant.keyspace()).markedSecond(),
                view.auth(tenant.keyspace()).revision(),
                view.alarms(tenant.keyspace()),
                BackupStates.of(hosted, config.backup(), imports),
                AdoptionVerdict.of(tenant.name(), view.keyspaces().get(tenant.keyspace())));
    }
}
