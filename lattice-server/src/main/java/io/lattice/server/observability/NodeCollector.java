package io.lattice.server.observability;

import io.lattice.proto.inspect.DiskReport;
import io.lattice.proto.peer.Sickness;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.observability.NodeSnapshot.Consensus;
import io.lattice.server.observability.NodeSnapshot.Tenant;
import io.lattice.statemachine.metrics.Count;
import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import java.lang.reflect.Type;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The Prometheus collector of a node's own metrics. It builds them on each scrape from one
/// [NodeSnapshot] and the node's live counters.
final class NodeCollector extends Collector {
    private final Supplier<NodeSnapshot> node;
    private final Instruments instruments;
    private final EtcdMetrics etcd;

    NodeCollector(Supplier<NodeSnapshot> node, Instruments instruments) {
        this.node = node;
        this.instruments = instruments;
        this.etcd = new EtcdMetrics(instruments);
    }

    @Override
    public List<MetricFamilySamples> collect() {
        NodeSnapshot snapshot = node.get();
        MetricFamilies families = new MetricFamilies();
        gate(families, snapshot);
        MemberMetrics.add(families, snapshot, instruments.peers().get());
        consensus(families, snapshot);
        groups(families, snapshot);
        sickness(families, snapshot);
        damage(families, snapshot);
        deadlines(families);
        tenants(families, snapshot);
        usage(families, snapshot);
        new BackupMetrics(families).add(snapshot.tenants());
        AdoptionMetrics.add(families, snapshot.tenants());
        etcd.add(families, snapshot);
        families.histogram(
                "lattice_wal_fsync_duration_seconds",
                "How long syncs of the Raft log took.",
                DurationHistogram.sum(instruments.syncs().get()));
        families.histogram(
                "lattice_apply_duration_seconds",
                "How long committed log entries took to be applied, each a batch of commands.",
                DurationHistogram.sum(instruments.applies().get()));
        families.counter(
                "lattice_log_lines_dropped_total",
                "Lines that were dropped because an output of the log was too slow.",
                OutputQueue.droppedLines());
        instruments.calls().collect(families);
        return families.toList();
    }

    private static void gate(MetricFamilies families, NodeSnapshot snapshot) {
        families.gauge(
                "lattice_lin_bound_can_linearize",
                "1: linearizable reads are served here, as of a check in the last few seconds.",
                snapshot.consensus().canLinearize() ? 1 : 0);
        families.gauge(
                "lattice_cp_cache_state",
                "How fresh the manifest is; 0: Fresh, 1: Cached, 2: Stale, 3: Expired.",
                snapshot.controlPlane().state().value());
        families.gauge(
                "lattice_cp_cache_age_seconds",
                "Since the control plane last confirmed the manifest; 0 in standalone mode.",
                snapshot.controlPlane().ageSeconds());
        families.gauge(
                "lattice_cp_manifest_refused",
                "1: the control plane has a manifest that this node doesn't take; the log says"
                        + " why.",
                snapshot.controlPlane().refusing() ? 1 : 0);
        families.gauge(
                "lattice_routing_epoch",
                "The default tenant's routing epoch.",
                snapshot.controlPlane().routingEpoch());
        families.gauge(
                "lattice_drain_state",
                "0: serving, 1: draining, 2: stopped.",
                snapshot.identity().drain().value());
    }

    private void consensus(MetricFamilies families, NodeSnapshot snapshot) {
        Consensus raft = snapshot.consensus();
        families.gauge(
                "lattice_leader_elected",
                "1: this node knows a leader.",
                raft.leader() == null ? 0 : 1);
        families.counter(
                "lattice_leader_changes_total",
                "Leaders seen after the first one.",
                raft.leaderChanges());
        families.counter(
                "lattice_dirty_epoch_total",
                "Calls refused since they named another routing epoch.",
                instruments.routing().dirtyEpochs().sum());
        families.counter(
                "lattice_relayed_calls_total",
                "Attempts to relay a call to a node of its tenant's group.",
                instruments.routing().relayed().sum());
        families.counter(
                "lattice_delayed_calls_total",
                "Calls that were routed again, because their tenant was moving or its group was not reached.",
                instruments.routing().delayed().sum());
        MetricFamilies.Family lag =
                families.labelled(
                        "lattice_replication_lag_entries",
                        Type.GAUGE,
                        "On the leader: log entries that a peer lacks.",
                        "peer");
        for (NodeSnapshot.Member member : raft.members()) {
            Long entries = member.lagEntries();
            if (entries != null) {
                lag.add(entries, member.nodeId());
            }
        }
    }

    private static void groups(MetricFamilies families, NodeSnapshot snapshot) {
        MetricFamilies.Family elected =
                families.labelled(
                        "lattice_group_leader_elected",
                        Type.GAUGE,
                        "1: this node knows the group's leader.",
                        "group");
        MetricFamilies.Family leading =
                families.labelled(
                        "lattice_group_leading",
                        Type.GAUGE,
                        "1: this node leads the group.",
                        "group");
        MetricFamilies.Family listening =
                families.labelled(
                        "lattice_group_listening",
                        Type.GAUGE,
                        "1: this node has the group's data without a vote.",
                        "group");
        MetricFamilies.Family applied =
                families.labelled(
                        "lattice_group_applied_index",
                        Type.GAUGE,
                        "Index of the group's last log entry that is applied here.",
                        "group");
        MetricFamilies.Family changes =
                families.labelled(
                        "lattice_group_leader_changes_total",
                        Type.COUNTER,
                        "The group's leaders after the first one that this node has seen.",
                        "group");
        MetricFamilies.Family durability =
                families.labelled(
                        "lattice_group_durability",
                        Type.GAUGE,
                        "1: the group's writes are acknowledged in this mode.",
                        "group",
                        "mode");
        for (NodeSnapshot.Group group : snapshot.groups()) {
            durability.add(1, group.name(), group.durability());
            Consensus raft = group.consensus();
            elected.add(raft.leader() == null ? 0 : 1, group.name());
            leading.add(raft.leading() ? 1 : 0, group.name());
            listening.add(raft.listening() ? 1 : 0, group.name());
            applied.add(raft.log().applied(), group.name());
            changes.add(raft.leaderChanges(), group.name());
        }
    }

    private void deadlines(MetricFamilies families) {
        MetricFamilies.Family expiry =
                families.labelled(
                        "lattice_certificate_expiry_timestamp_seconds",
                        Type.GAUGE,
                        "When the first certificate of a kind expires: node, ca or client.",
                        "kind");
        instruments
                .certificates()
                .earliest()
                .forEach((kind, second) ->
                        expiry.add(second.longValue(), kind.name().toLowerCase(Locale.ROOT)));
        MetricFamilies.Family size =
                families.labelled(
                        "lattice_disk_size_bytes",
                        Type.GAUGE,
                        "The size of a directory's file system.",
                        "directory");
        MetricFamilies.Family free =
                families.labelled(
                        "lattice_disk_free_bytes",
                        Type.GAUGE,
                        "The free space of a directory's file system.",
                        "directory");
        for (DiskReport disk : instruments.disks().reports()) {
            size.add(disk.getBytes(), disk.getDirectory());
            free.add(disk.getFreeBytes(), disk.getDirectory());
        }
    }

    private static void sickness(MetricFamilies families, NodeSnapshot snapshot) {
        MetricFamilies.Family sick =
                families.labelled(
                        "lattice_node_sick",
                        Type.GAUGE,
                        "1: for this cause, this node is much worse than its peers in some group.",
                        "cause");
        List<Sickness> found =
                snapshot.groups().stream()
                        .map(NodeSnapshot.Group::sickness)
                        .filter(Objects::nonNull)
                        .toList();
        for (Sickness.Cause cause : EnumSet.complementOf(EnumSet.of(Sickness.Cause.UNRECOGNIZED))) {
            sick.add(
                    found.stream().anyMatch(sickness -> sickness.getCause() == cause) ? 1 : 0,
                    cause.name().toLowerCase(Locale.ROOT));
        }
        MetricFamilies.Family remedies =
                families.labelled(
                        "lattice_node_sick_groups",
                        Type.GAUGE,
                        "The groups in which this node is sick and has taken this action.",
                        "action");
        remedies.add(
                found.stream().filter(Sickness::getGaveUpLeadership).count(), "gave_up_leadership");
        remedies.add(
                found.stream().filter(sickness -> !sickness.getRelaysTo().isEmpty()).count(),
                "relays_clients");
    }

    private static void damage(MetricFamilies families, NodeSnapshot snapshot) {
        countDamaged(
                families.labelled(
                        "lattice_damaged_stores",
                        Type.GAUGE,
                        "The stores of this node or of a peer that are known to have a damaged file.",
                        "member"),
                snapshot,
                _ -> true);
        countDamaged(
                families.labelled(
                        "lattice_stores_damaged_again",
                        Type.GAUGE,
                        "The damaged stores that are not repaired, because their last repair was less than a day earlier.",
                        "member"),
                snapshot,
                repair -> repair == Sickness.Repair.REPEATED);
        families.counter(
                "lattice_store_repairs_total",
                "The damaged stores that this process has replaced with the leader's data.",
                Count.STORE_REPAIRS.sum());
    }

    /// Also names other nodes, because damage may end the process that has it.
    private static void countDamaged(
            MetricFamilies.Family family, NodeSnapshot snapshot, Predicate<Sickness.Repair> which) {
        Map<String, Integer> stores = new TreeMap<>(Map.of(snapshot.identity().nodeId(), 0));
        for (NodeSnapshot.Group group : snapshot.groups()) {
            group.damagedNodes()
                    .forEach((node, repair) ->
                            stores.merge(node, which.test(repair) ? 1 : 0, Integer::sum));
        }
        stores.forEach((node, count) -> family.add(count, node));
    }

    private static void usage(MetricFamilies families, NodeSnapshot snapshot) {
        MetricFamilies.Family stored =
                families.labelled(
                        "lattice_tenant_stored_bytes",
                        Type.GAUGE,
                        "Bytes that count against a tenant's storage quota.",
                        "tenant");
        MetricFamilies.Family quota =
                families.labelled(
                        "lattice_tenant_quota_bytes",
                        Type.GAUGE,
                        "A tenant's storage quota; 0: none.",
                        "tenant");
        MetricFamilies.Family calls =
                families.labelled(
                        "lattice_tenant_calls_total",
                        Type.COUNTER,
                        "Calls of a tenant that this node has served or refused.",
                        "tenant");
        MetricFamilies.Family throttled =
                families.labelled(
                        "lattice_quota_throttled_total",
                        Type.COUNTER,
                        "Calls refused since their tenant was over its quota.",
                        "tenant");
        for (Tenant tenant : snapshot.tenants()) {
            stored.add(tenant.usage().storedBytes(), tenant.name());
            quota.add(tenant.usage().quotaBytes(), tenant.name());
            calls.add(tenant.usage().calls(), tenant.name());
            throttled.add(tenant.usage().throttled(), tenant.name());
        }
    }

    private static void tenants(MetricFamilies families, NodeSnapshot snapshot) {
        families.gauge(
                "lattice_tenants",
                "The tenants that this node hosts. At most telemetry.tenants_max of them have series of their own.",
                snapshot.hostedTenants());
        MetricFamilies.Family revision =
                families.labelled(
                        "lattice_kv_revision", Type.GAUGE, "A tenant's newest revision.", "tenant");
        MetricFamilies.Family floor =
                families.labelled(
                        "lattice_kv_compaction_floor_revision",
                        Type.GAUGE,
                        "The revision up to which a tenant is compacted; 0: never.",
                        "tenant");
        MetricFamilies.Family keys =
                families.labelled(
                        "lattice_kv_key_count",
                        Type.GAUGE,
                        "A tenant's keys, counted every 15 s; beyond 100,000 an estimate.",
                        "tenant");
        MetricFamilies.Family alarms =
                families.labelled(
                        "lattice_alarms",
                        Type.GAUGE,
                        "Alarms that stand: for how many members, or 1 if it is for the tenant.",
                        "tenant",
                        "alarm");
        for (Tenant tenant : snapshot.tenants()) {
            tenant.alarms().forEach((alarm, count) -> alarms.add(count, tenant.name(), alarm));
            revision.add(tenant.revision(), tenant.name());
            floor.add(tenant.compactionFloor(), tenant.name());
            keys.add(tenant.keys(), tenant.name());
        }
        families.gauge(
                "lattice_watch_active_streams",
                "Watch streams that are open.",
                snapshot.watchStreams());
        families.gauge("lattice_lease_active_leases", "Leases that exist.", snapshot.leases());
        families.counter(
                "lattice_lease_ttl_cuts_total",
                "Requests for a lease whose TTL was cut to the tenant's maximum.",
                Count.LEASES_CUT.sum());
        families.gauge(
                "lattice_store_bytes",
                "Bytes that the store takes, on disk and in memtables.",
                snapshot.storage().bytes());
    }
}
