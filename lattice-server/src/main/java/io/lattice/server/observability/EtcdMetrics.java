package io.lattice.server.observability;

import io.lattice.gateway.health.HealthChecks;
import io.lattice.gateway.health.HealthChecks.Check;
import io.lattice.gateway.health.HealthChecks.Count;
import io.lattice.gateway.health.HealthChecks.Probe;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.observability.NodeSnapshot.Consensus;
import io.lattice.server.observability.NodeSnapshot.Identity;
import io.lattice.server.observability.NodeSnapshot.Storage;
import io.lattice.server.observability.NodeSnapshot.Tenant;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.watch.WatchCensus;
import io.prometheus.client.Collector;

/// Exports a node's metrics under etcd's names, types and labels, because existing dashboards rely
/// on them. For example, `etcd_server_proposals_committed_total` is a gauge, as in etcd.
///
/// A node can serve several tenants, each with its own keys and revisions, and several Raft groups.
/// The key count and revision metrics describe only the default tenant, or the first tenant on this
/// node if the default tenant is hosted elsewhere. The Raft metrics combine the groups as
/// [NodeSnapshot#consensus()] describes.
final class EtcdMetrics {
    private final Instruments instruments;

    EtcdMetrics(Instruments instruments) {
        this.instruments = instruments;
    }

    /// Adds the etcd-compatible metrics to a scrape.
    void add(MetricFamilies families, NodeSnapshot snapshot) {
        identity(families, snapshot.identity());
        server(families, snapshot);
        operations(families, snapshot.storage().operations());
        debugging(families, snapshot);
        health(families, instruments.health());
        EtcdWorkMetrics.add(families);
        EtcdPeerMetrics.add(families, snapshot.identity().memberId(), instruments.peers().get());
        families.gauge("os_fd_used", "Open file descriptors.", OpenFiles.openNow());
        families.gauge(
                "os_fd_limit", "The limit on file descriptors.", OpenFiles.ofProcess().limit());
    }

    private static void identity(MetricFamilies families, Identity identity) {
        String version = identity.etcdVersion();
        if (!identity.memberId().isEmpty()) {
            one(families, "etcd_server_id", "This member.", "server_id", identity.memberId());
        }
        one(
                families,
                "etcd_server_version",
                "The etcd whose behaviour is served.",
                "server_version",
                version);
        one(
                families,
                "etcd_cluster_version",
                "The same without its last part.",
                "cluster_version",
                version.substring(0, version.lastIndexOf('.')));
    }

    private static void one(
            MetricFamilies families, String name, String help, String label, String value) {
        families.labelled(name, Collector.Type.GAUGE, help, label).add(1, value);
    }

    /// Adds the operation counters. They advance on every member, because each applies all writes.
    private void operations(MetricFamilies families, Operations applied) {
        families.counter("etcd_mvcc_put_total", "Puts applied here.", applied.puts());
        families.counter("etcd_mvcc_delete_total", "Deletions applied here.", applied.deletions());
        families.counter(
                "etcd_mvcc_txn_total",
                "Transactions applied here that wrote more than once.",
                applied.txns());
        families.counter(
                "etcd_mvcc_range_total",
                "Range requests answered here.",
                instruments.calls().ranges());
    }

    private static void health(MetricFamilies families, HealthChecks checks) {
        families.labelled(
                        "etcd_server_health_success",
                        MetricFamilies.BARE_COUNTER,
                        "/health was true.")
                .add(checks.health().passed());
        families.labelled(
                        "etcd_server_health_failures",
                        MetricFamilies.BARE_COUNTER,
                        "/health was false.")
                .add(checks.health().failed());
        MetricFamilies.Family last =
                families.labelled(
                        "etcd_server_healthcheck",
                        Collector.Type.GAUGE,
                        "1: the check passed when it was last made.",
                        "type",
                        "name");
        MetricFamilies.Family all =
                families.labelled(
                        "etcd_server_healthchecks_total",
                        Collector.Type.COUNTER,
                        "Checks made, by how they ended.",
                        "type",
                        "name",
                        "status");
        for (Probe probe : Probe.values()) {
            for (Check check : probe.checks()) {
                Count count = checks.count(probe, check);
                String[] labels = {probe.toString(), check.toString()};
                if (count.passed() + count.failed() > 0) {
                    last.add(count.lastPassed() ? 1 : 0, labels);
                }
                if (count.passed() > 0) {
                    all.add(count.passed(), labels[0], labels[1], "success");
                }
                if (count.failed() > 0) {
                    all.add(count.failed(), labels[0], labels[1], "error");
                }
            }
        }
    }

    private void server(MetricFamilies families, NodeSnapshot snapshot) {
        Consensus raft = snapshot.consensus();
        Storage storage = snapshot.storage();
        families.gauge(
                "etcd_server_has_leader",
                "1: this node knows a leader.",
                raft.leader() == null ? 0 : 1);
        families.gauge("etcd_server_is_leader", "1: this node leads.", raft.leading() ? 1 : 0);
        families.gauge(
                "etcd_server_is_learner",
                "1: this node has the data without a vote.",
                raft.listening() ? 1 : 0);
        families.counter(
                "etcd_server_leader_changes_seen_total",
                "Leaders seen after the first one.",
                raft.leaderChanges());
        families.gauge(
                "etcd_server_proposals_committed_total",
                "Index of the last committed log entry.",
                raft.log().committed());
        families.gauge(
                "etcd_server_proposals_applied_total",
                "Index of the last applied log entry.",
                raft.log().applied());
        families.gauge(
                "etcd_server_proposals_pending",
                "Commands that wait to be proposed.",
                raft.pendingProposals());
        families.counter(
                "etcd_server_proposals_failed_total",
                "Writes whose outcome was left open.",
                instruments.calls().undecidedWrites());
        families.gauge(
                "etcd_mvcc_db_total_size_in_bytes",
                "Bytes that count against the quota.",
                storage.counted().bytes());
        families.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Bytes that count against the quota and are in use, an estimate.",
                storage.counted().inUseBytes());
        families.gauge(
                "etcd_server_quota_backend_bytes",
                "The sum of the tenants' quotas; -1: none.",
                storage.quotaBytes() == 0 ? -1 : storage.quotaBytes());
        families.histogram(
                "etcd_disk_wal_fsync_duration_seconds",
                "How long syncs of the Raft log took.",
                DurationHistogram.sum(instruments.syncs().get()));
        families.histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "How long committed log entries took to be applied, the write to the store"
                        + " included.",
                DurationHistogram.sum(instruments.applies().get()));
    }

    private static void debugging(MetricFamilies families, NodeSnapshot snapshot) {
        families.gauge(
                "etcd_debugging_mvcc_watch_stream_total",
                "Watch streams that are open.",
                snapshot.watchStreams());
        WatchCensus census = snapshot.watchers();
        families.gauge(
                "etcd_debugging_mvcc_watcher_total", "Watchers that are open.", census.watchers());
        families.gauge(
                "etcd_debugging_mvcc_slow_watcher_total",
                "Watchers that have to catch up from past events.",
                census.unsynced());
        families.gauge(
                "etcd_debugging_mvcc_pending_events_total",
                "Events that are queued for watch streams.",
                census.queuedEvents());
        if (!snapshot.tenants().isEmpty()) {
            Tenant first = snapshot.tenants().getFirst();
            families.gauge(
                    "etcd_debugging_mvcc_keys_total", "Keys of the default tenant.", first.keys());
            families.gauge(
                    "etcd_debugging_mvcc_current_revision",
                    "Newest revision of the default tenant.",
                    first.revision());
            families.gauge(
                    "etcd_debugging_mvcc_compact_revision",
                    "Compact revision of the default tenant.",
                    first.compactionFloor());
            families.gauge(
                    "etcd_debugging_auth_revision",
                    "Revision of the default tenant's users and roles.",
                    first.authRevision());
            MetricFamilies.Family alarms =
                    families.labelled(
                            "etcd_debugging_server_alarms",
                            Collector.Type.GAUGE,
                            "1: a member has this alarm for the default tenant.",
                            "server_id",
                            "alarm_type");
            for (AlarmMember alarm : first.activeAlarms()) {
                alarms.add(1, Long.toHexString(alarm.getMemberID()), alarm.getAlarm().name());
            }
        }
    }
}
