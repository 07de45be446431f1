package io.lattice.server.observability;

import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.metrics.CommandTimer;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.metrics.ExponentialHistogram;
import io.lattice.statemachine.metrics.Timings;
import io.prometheus.client.Collector;
import java.util.concurrent.TimeUnit;

/// Exports the process's [Count]s and [Activity] figures under etcd's names and types.
final class EtcdWorkMetrics {
    private EtcdWorkMetrics() {}

    static void add(MetricFamilies families) {
        store(families);
        leases(families);
        consensus(families);
        compactions(families);
        snapshots(families);
        families.counter(
                "etcd_debugging_mvcc_events_total",
                "Events sent to watchers.",
                Count.WATCH_EVENTS.sum());
    }

    private static void store(MetricFamilies families) {
        MetricFamilies.Family applies =
                families.labelled(
                        "etcd_server_apply_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long commands took to be applied.",
                        "version",
                        "op",
                        "success");
        CommandTimer.forEach((operation, timings) -> applies.add(timings, "v3", operation));
        families.labelled(
                        "etcd_server_range_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long range requests took to read the store.",
                        "success")
                .add(Timings.RANGES);
        durations(
                families,
                "etcd_mvcc_hash_duration_seconds",
                "How long the hashes of Hash calls took.",
                Activity.HASH);
        durations(
                families,
                "etcd_mvcc_hash_rev_duration_seconds",
                "How long the hashes of HashKV calls took.",
                Activity.HASH_KV);
        families.gauge(
                "etcd_debugging_mvcc_total_put_size_in_bytes",
                "Bytes of the keys and values of the puts applied here.",
                Count.PUT_BYTES.sum());
        // Read first, so that the difference is never negative.
        long freed = Count.STORE_SNAPSHOTS_FREED.sum();
        families.gauge(
                "etcd_mvcc_db_open_read_transactions",
                "Open snapshots of the store.",
                Count.STORE_SNAPSHOTS_OPENED.sum() - freed);
    }

    private static void leases(MetricFamilies families) {
        families.labelled(
                        "etcd_debugging_lease_ttl_total",
                        Collector.Type.HISTOGRAM,
                        "TTLs of the granted leases, in seconds.")
                .add(ExponentialHistogram.LEASE_TTLS);
        families.counter(
                "etcd_debugging_lease_granted_total",
                "Leases granted.",
                Count.LEASES_GRANTED.sum());
        families.counter(
                "etcd_debugging_lease_renewed_total",
                "Leases that this node renewed, as the leader or as a distant follower.",
                Count.LEASES_RENEWED.sum());
        families.counter(
                "etcd_debugging_lease_revoked_total",
                "Leases that were revoked or have expired.",
                Count.LEASES_REVOKED.sum());
        families.counter(
                "etcd_debugging_server_lease_expired_total",
                "Leases that have expired.",
                Count.LEASES_EXPIRED.sum());
    }

    private static void consensus(MetricFamilies families) {
        families.counter(
                "etcd_server_slow_apply_total",
                "Log entries that took more than 100 ms to apply.",
                Count.SLOW_APPLIES.sum());
        families.counter(
                "etcd_server_slow_read_indexes_total",
                "Read index rounds that took more than 500 ms, and reads that timed out.",
                Count.SLOW_READ_INDEXES.sum());
        families.counter(
                "etcd_server_read_indexes_failed_total",
                "Reads that timed out while they waited for a read index.",
                Count.FAILED_READ_INDEXES.sum());
        families.counter(
                "etcd_server_heartbeat_send_failures_total",
                "Heartbeats of this leader that failed or timed out.",
                Count.FAILED_HEARTBEATS.sum());
        families.gauge(
                "etcd_disk_wal_write_bytes_total",
                "Bytes of the committed entries that were written to the Raft log.",
                Count.LOG_BYTES.sum());
        families.labelled(
                        "etcd_disk_wal_write_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long entries took to be written to the Raft log, without the flush.")
                .add(ExponentialHistogram.LOG_WRITES);
    }

    private static void compactions(MetricFamilies families) {
        families.counter(
                "etcd_debugging_mvcc_db_compaction_keys_total",
                "Records that compactions have deleted.",
                Count.RECORDS_COMPACTED.sum());
        families.gauge(
                "etcd_debugging_mvcc_db_compaction_last",
                "Unix time at which the last compaction ended, or 0.",
                TimeUnit.MILLISECONDS.toSeconds(Activity.COMPACTION.figures().lastSuccessMs()));
        durations(
                families,
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                "How long compactions took.",
                Activity.COMPACTION);
        durations(
                families,
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                "How long the batches of compactions took to be written.",
                Activity.COMPACTION_BATCH);
        durations(
                families,
                "etcd_disk_backend_defrag_duration_seconds",
                "How long it took to reclaim disk space.",
                Activity.DEFRAGMENTATION);
        families.gauge(
                "etcd_disk_defrag_inflight",
                "1: disk space is being reclaimed.",
                Math.min(1, Activity.DEFRAGMENTATION.figures().running()));
    }

    private static void snapshots(MetricFamilies families) {
        durations(
                families,
                "etcd_disk_backend_snapshot_duration_seconds",
                "How long snapshots for clients took.",
                Activity.BACKUP);
        durations(
                families,
                "etcd_debugging_snap_save_total_duration_seconds",
                "How long checkpoints took.",
                Activity.CHECKPOINT);
        durations(
                families,
                "etcd_snap_fsync_duration_seconds",
                "How long checkpoints took to be made durable.",
                Activity.CHECKPOINT_SYNC);
        durations(
                families,
                "etcd_snap_db_save_total_duration_seconds",
                "How long snapshots from leaders took to be received and stored.",
                Activity.SNAPSHOT_RECEIVE);
        durations(
                families,
                "etcd_snap_db_fsync_duration_seconds",
                "How long snapshots from leaders took to be fsynced.",
                Activity.SNAPSHOT_SYNC);
        families.gauge(
                "etcd_server_snapshot_apply_in_progress_total",
                "1: a snapshot from a leader is being installed.",
                Math.min(1, Activity.SNAPSHOT_INSTALL.figures().running()));
    }

    private static void durations(
            MetricFamilies families, String name, String help, Activity activity) {
        families.labelled(name, Collector.Type.HISTOGRAM, help).add(activity.figures());
    }
}
