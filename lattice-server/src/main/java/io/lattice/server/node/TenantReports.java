package io.lattice.server.node;

import io.grpc.Deadline;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.inspect.HistoryShares;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.inspect.BackupReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.TenantReport;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.TenantDirectory;
import io.lattice.server.observability.BackupState;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.statemachine.apply.StoreUnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Renders the tenants of a node for `lattice status`. The methods block. Thread-safe.
final class TenantReports {
    private static final Logger LOG = LoggerFactory.getLogger(TenantReports.class);
    private static final int TENANTS_MAX = 1_000;

    /// From this share of its quota, `lattice status` warns of a tenant.
    private static final double QUOTA_SHARE_MAX = 0.8;

    /// How long a report waits for the scans that measure history. They go on for the next report.
    private static final Duration HISTORY_TIMEOUT = Duration.ofMillis(1_500);

    private final NodeMeter meter;
    private final TenantDirectory directory;
    private final Pool leases;
    private final HistoryShares history;

    TenantReports(NodeContext node, NodeMeter meter) {
        this.meter = meter;
        this.directory = node.access().adminParts().directory();
        this.leases = node.pools().of(Limit.LEASES);
        this.history =
                new HistoryShares(
                        keyspace -> node.threads().fairScans().of(keyspace, ClientId.NODE));
    }

    /// Adds the tenants that a viewer may see.
    void addTo(NodeReport.Builder report, Viewer viewer) throws InterruptedException {
        String own = viewer.tenant().name();
        Deadline deadline = Blocking.deadline(HISTORY_TIMEOUT);
        List<TenantReport> tenants = new ArrayList<>();
        for (HostedTenant hosted : directory.hosted()) {
            try {
                if (viewer.sees(hosted.tenant().name())) {
                    TenantReport.Builder tenant = render(hosted.tenant(), meter.tenant(hosted));
                    addHistory(tenant, hosted, deadline);
                    tenants.add(tenant.build());
                }
            } catch (StoreUnavailableException e) {
                LOG.debug("a snapshot is being installed", e);
            }
        }
        tenants.sort(
                Comparator.comparing((TenantReport tenant) -> !tenant.getName().equals(own))
                        .thenComparing(tenant -> !needsWatching(tenant)));
        int listed = Math.min(tenants.size(), TENANTS_MAX);
        report.addAllTenants(tenants.subList(0, listed)).setMoreTenants(tenants.size() - listed);
    }

    private void addHistory(TenantReport.Builder report, HostedTenant hosted, Deadline deadline)
            throws InterruptedException {
        boolean nearQuota =
                report.getQuotaBytes() > 0
                        && report.getStoredBytes()
                                > QUOTA_SHARE_MAX * (double) report.getQuotaBytes();
        if (hosted.group().isReadyLeader()
                && (nearQuota || report.getAlarmsList().contains(AlarmType.NOSPACE.name()))) {
            try {
                report.setHistoryPercent(
                        history.percentOf(
                                        hosted.tenant(),
                                        hosted.group(),
                                        report.getCompactRevision())
                                .get(
                                        deadline.timeRemaining(TimeUnit.NANOSECONDS),
                                        TimeUnit.NANOSECONDS));
            } catch (ExecutionException | TimeoutException e) {
                LOG.debug("the history of tenant {} is not measured yet", report.getName(), e);
            }
        }
    }

    /// Returns whether a tenant must be among the listed ones, so that the verdict can consider it.
    private static boolean needsWatching(TenantReport tenant) {
        TenantBackup.State backup = tenant.getBackup().getState();
        return tenant.getAlarmsCount() > 0
                || tenant.hasGapSeconds()
                || tenant.getFollowing()
                || tenant.getCancelled()
                || (tenant.getQuotaBytes() > 0
                        && 2 * tenant.getStoredBytes() > tenant.getQuotaBytes())
                || tenant.getBackup().getLagSeconds() > tenant.getBackup().getIntervalSeconds()
                || backup == TenantBackup.State.NO_BASE
                || backup == TenantBackup.State.FAILING
                || backup == TenantBackup.State.ARRIVING;
    }

    private TenantReport.Builder render(Tenant tenant, NodeSnapshot.Tenant state) {
        TenantReport.Builder report =
                TenantReport.newBuilder()
                        .setName(tenant.name())
                        .setGroup(tenant.group())
                        .setSuspended(!tenant.service().active())
                        .setStoredBytes(state.usage().storedBytes())
                        .setQuotaBytes(state.usage().quotaBytes())
                        .setLeases(state.usage().leases())
                        .setLeasesMax(leases.of(tenant.keyspace()).max())
                        .setRevision(state.revision())
                        .setCompactRevision(state.compactionFloor())
                        .addAllAlarms(
                                state.activeAlarms().stream()
                                        .map(alarm -> alarm.getAlarm().name())
                                        .distinct()
                                        .toList())
                        .setFollowing(state.adoption().hasAdoption())
                        .setCancelled(state.adoption().getClosed())
                        .setFollowingFails(!state.adoption().getProblem().isEmpty());
        if (state.keysAreCurrent()) {
            report.setKeys(state.keys());
        }
        switch (state.backup()) {
            case BackupState.On on -> addGap(report, on.hold()).setBackup(render(on));
            case BackupState.Leftover(var hold) -> addGap(report, hold);
            case BackupState.Arriving arriving ->
                    report.getBackupBuilder()
                            .setState(TenantBackup.State.ARRIVING)
                            .setStalledSeconds(
                                    Instant.now().getEpochSecond() - arriving.progressSecond());
            case BackupState.Off _ -> report.clearBackup();
        }
        return report;
    }

    private static BackupReport.Builder render(BackupState.On on) {
        TenantBackup backup = on.backup();
        // A new group takes a moment to raise its feature level, and has nothing to back up
        // meanwhile.
        boolean unused = on.restorable() && !backup.getRestorable();
        return BackupReport.newBuilder()
                .setState(
                        backup.getState() == TenantBackup.State.WAITING_FOR_UPGRADE && unused
                                ? TenantBackup.State.EMPTY
                                : backup.getState())
                .setSavedRevision(backup.getRestorable() ? backup.getMark().getRevision() : 0)
                .setDecision(
                        backup.getMark().getUnrelated()
                                ? backup.getMark().getSegmentFailure()
                                : backup.getMark().getConflict())
                .setLagSeconds(on.lagSeconds())
                .setIntervalSeconds(on.interval().toSeconds());
    }

    private static TenantReport.Builder addGap(TenantReport.Builder report, BackupState.Hold hold) {
        return hold.gapSecond() > 0
                ? report.setGapSeconds(Instant.now().getEpochSecond() - hold.gapSecond())
                : report;
    }
}
