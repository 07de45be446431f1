package io.lattice.server.observability;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.prometheus.client.Collector;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Adds the metrics of the tenants' backups to one scrape. A metric that no tenant has is left out
/// entirely. Used by one thread.
final class BackupMetrics {
    private final MetricFamilies families;
    private final Map<String, MetricFamilies.Family> added = new HashMap<>();

    BackupMetrics(MetricFamilies families) {
        this.families = families;
    }

    void add(List<NodeSnapshot.Tenant> tenants) {
        for (NodeSnapshot.Tenant tenant : tenants) {
            switch (tenant.backup()) {
                case BackupState.Off _ -> {}
                case BackupState.Leftover leftover -> hold(tenant.name(), leftover.hold());
                case BackupState.Arriving arriving -> arrival(tenant.name(), arriving);
                case BackupState.On on -> {
                    progress(tenant.name(), on);
                    hold(tenant.name(), on.hold());
                }
            }
        }
    }

    private void progress(String tenant, BackupState.On on) {
        BackupMark mark = on.backup().getMark();
        boolean failing = !HostedTenant.problem(mark).isEmpty();
        family(
                        "lattice_backup_lag_seconds",
                        "The age of the oldest change that is not backed up; 0 if there is none.")
                .add(on.lagSeconds(), tenant);
        family("lattice_backup_revision", "The revision up to which the backup has come.")
                .add(mark.getRevision(), tenant);
        family(
                        "lattice_backup_restorable",
                        "1 if that revision can be restored, or if the tenant was never used.")
                .add(on.restorable() ? 1 : 0, tenant);
        family(
                        "lattice_backup_failing",
                        "1 if the last segment, base or pruning failed, or if another timeline competes.")
                .add(failing ? 1 : 0, tenant);
        family(
                        "lattice_backup_segment_timestamp_seconds",
                        "The time of the newest segment; 0 if there is none.")
                .add(mark.getSecond(), tenant);
        family(
                        "lattice_backup_base_timestamp_seconds",
                        "The time of the newest base; 0 if there is none.")
                .add(mark.getBase().getSecond(), tenant);
        family("lattice_backup_interval_seconds", "This node's backup.interval.")
                .add(on.interval().toSeconds(), tenant);
    }

    private void hold(String tenant, BackupState.Hold hold) {
        family(
                        "lattice_backup_holding_history",
                        "1 if compacted history stays on disk because the backup lacks it.")
                .add(hold.keepsHistory() ? 1 : 0, tenant);
        family("lattice_backup_gaps_total", "How often history was dropped before its backup.")
                .add(hold.gaps(), tenant);
        family(
                        "lattice_backup_gap_timestamp_seconds",
                        "The time of the newest gap; 0 if there is none.")
                .add(hold.gapSecond(), tenant);
    }

    private void arrival(String tenant, BackupState.Arriving arriving) {
        family("lattice_backup_arriving", "1 if the tenant is a standby or an unfinished restore.")
                .add(1, tenant);
        family(
                        "lattice_backup_arriving_change_timestamp_seconds",
                        "When such a tenant's newest change was made; 0 if that is not known.")
                .add(arriving.changedSecond(), tenant);
        family(
                        "lattice_backup_arriving_progress_timestamp_seconds",
                        "The time of such a tenant's last import or successful poll on this node; the node's start time if there was none.")
                .add(arriving.progressSecond(), tenant);
    }

    private MetricFamilies.Family family(String name, String help) {
        Collector.Type type =
                name.endsWith("_total") ? Collector.Type.COUNTER : Collector.Type.GAUGE;
        return added.computeIfAbsent(name, _ -> families.labelled(name, type, help, "tenant"));
    }
}
