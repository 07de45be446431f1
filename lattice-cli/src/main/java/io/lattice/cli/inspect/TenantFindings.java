package io.lattice.cli.inspect;

import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.admin.TenantProblem;
import io.lattice.proto.console.ClusterViewOrBuilder;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.inspect.BackupReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.TenantReport;
import io.lattice.server.recovery.StandbyAge;
import io.lattice.server.time.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Judges the tenants of a cluster: their alarms, quotas, data and backups.
record TenantFindings(ClusterViewOrBuilder view, FindingList findings) {
    private static final double QUOTA_SHARE_MAX = 0.8;
    private static final long BACKUP_DELAY_SECONDS_MAX = 60;
    private static final long GAP_SECONDS_MAX = 3_600;

    /// Checks all but the alarms, which are more urgent.
    void checkProtection(List<NodeReport> reports) {
        view.getTenantsList().forEach(this::checkBackup);
        checkBackupTargets(reports);
        compareBackupTargets(reports);
        checkImports(reports);
        view.getTenantsList().forEach(this::checkAdoption);
        checkTenantData(reports);
        view.getTenantsList().forEach(tenant -> checkGrowth(tenant, reports));
        view.getTenantsList().forEach(this::checkLeases);
    }

    private void checkLeases(TenantReport tenant) {
        if (tenant.getLeasesMax() == 0
                || tenant.getLeases() <= QUOTA_SHARE_MAX * (double) tenant.getLeasesMax()) {
            return;
        }
        String text =
                "Tenant %s has %d leases, and its limit is %d. At the limit, a client that holds many gets no more."
                        .formatted(tenant.getName(), tenant.getLeases(), tenant.getLeasesMax());
        findings.warning(
                text,
                "Run `lattice top --by client` to find a client that keeps asking for leases, or raise limits.leases_max. See \"A client leaks watchers or leases\" in docs/troubleshooting.md.");
    }

    private void checkAdoption(TenantReport tenant) {
        if (tenant.getCancelled()) {
            findings.warning(
                    "Tenant %s refuses clients, because its adoption (the copying of an etcd cluster) was cancelled."
                            .formatted(tenant.getName()),
                    "Make sure that no client of that etcd still uses this tenant. Then run `lattice adopt finish --tenant %s` to open it as an empty tenant."
                            .formatted(tenant.getName()));
        }
        if (tenant.getFollowingFails()) {
            findings.warning(
                    "LatticeAdoptionFailing",
                    "Tenant %s may be out of sync with the etcd cluster that it replicates from."
                            .formatted(tenant.getName()),
                    "Run `lattice adopt status --tenant %s` to see the cause."
                            .formatted(tenant.getName()));
        }
    }

    private void checkGrowth(TenantReport tenant, List<NodeReport> reports) {
        reports.stream()
                .map(report -> report.getVitals().getQuotaSecondsMap().get(tenant.getName()))
                .filter(seconds -> seconds != null && seconds > 0)
                .min(Long::compare)
                .ifPresent(seconds ->
                        findings.warning(
                                "At its recent rate of growth, tenant %s reaches its storage quota in %s."
                                        .formatted(tenant.getName(), FindingList.time(seconds)),
                                spaceAdvice(tenant)));
    }

    void checkAlarms(TenantReport tenant) {
        if (tenant.getAlarmsList().contains(AlarmType.CORRUPT.name())) {
            findings.problem(
                    "LatticeMemberCorrupt",
                    "Tenant %s has the alarm CORRUPT, because a member's data differs from the others'. Its writes are refused."
                            .formatted(tenant.getName()),
                    "Run `etcdctl alarm list` to find the member's id. If `etcdctl member list` shows it, replace that member's data before you disarm the alarm. After a forced recovery that member no longer exists: check the tenant's data, and run `lattice tenant disarm %s --corrupt`. See LatticeMemberCorrupt in docs/troubleshooting.md."
                            .formatted(tenant.getName()));
        }
        if (tenant.getAlarmsList().contains(AlarmType.NOSPACE.name())) {
            findings.problem(
                    "LatticeNoSpace",
                    "Tenant %s is full (alarm NOSPACE), and its writes are refused.%s"
                            .formatted(tenant.getName(), history(tenant)),
                    usageAdvice(tenant)
                            + " Free space and disarm the alarm as docs/free-space.md describes. "
                            + compactionAdvice(tenant));
        } else if (tenant.getQuotaBytes() > 0
                && tenant.getStoredBytes() > QUOTA_SHARE_MAX * (double) tenant.getQuotaBytes()) {
            findings.warning(
                    "Tenant %s uses %s of its quota of %s.%s"
                            .formatted(
                                    tenant.getName(),
                                    Table.bytes(tenant.getStoredBytes()),
                                    Table.limit(tenant.getQuotaBytes()),
                                    history(tenant)),
                    spaceAdvice(tenant));
        }
    }

    private static String history(TenantReport tenant) {
        return tenant.hasHistoryPercent()
                ? " Before compression, %d %% of its data is history, which a compaction removes."
                        .formatted(tenant.getHistoryPercent())
                : " How much of its data is history is not measured yet.";
    }

    private static String compactionAdvice(TenantReport tenant) {
        return "To discard history automatically once it is an hour old, run `lattice tenant set %s --keep-history 1h --space-recovery automatic`."
                .formatted(tenant.getName());
    }

    private String spaceAdvice(TenantReport tenant) {
        return "%s %s To raise the quota, run `lattice tenant set %s --stored-bytes SIZE`."
                .formatted(usageAdvice(tenant), compactionAdvice(tenant), tenant.getName());
    }

    private String usageAdvice(TenantReport tenant) {
        return view.getTenantsCount() == 1
                ? "Run `lattice du` to see what uses the space."
                : "Run `lattice du --tenant %s`, as one of its clients or as a listed administrator, to see what uses the space."
                        .formatted(tenant.getName());
    }

    /// Only an administrator gets the problems, which compare all groups.
    private void checkTenantData(List<NodeReport> reports) {
        Set<String> named = new HashSet<>();
        for (NodeReport report : reports) {
            for (TenantProblem found : report.getTenantProblemsList()) {
                if (named.add(found.getTenant())) {
                    findings.problem(found.getText(), found.getAdvice());
                }
            }
        }
        for (NodeReport report : reports) {
            for (String tenant : report.getMissingTenantsList()) {
                if (named.add(tenant)) {
                    findings.problem(
                            "Tenant %s serves no clients, because its data is not in the Raft group that it is assigned to."
                                    .formatted(tenant),
                            "Run `lattice tenant show %s` as an administrator to see what to do."
                                    .formatted(tenant));
                }
            }
        }
    }

    private void checkBackup(TenantReport tenant) {
        BackupReport backup = tenant.getBackup();
        String advice = "Run `lattice backup status` for the details.";
        if (tenant.hasGapSeconds() && tenant.getGapSeconds() < GAP_SECONDS_MAX) {
            findings.warning(
                    "LatticeBackupGap",
                    "The backup of tenant %s has a gap: %s ago, history was discarded before it was backed up. Those revisions cannot be restored."
                            .formatted(tenant.getName(), FindingList.time(tenant.getGapSeconds())),
                    advice);
        }
        if (backup.getState() == TenantBackup.State.FAILING) {
            findings.problem(
                    "LatticeBackupFailing",
                    "The backup of tenant %s fails.".formatted(tenant.getName()),
                    backup.getDecision().isEmpty()
                            ? advice
                                    + " If disks were lost or restored to an earlier state, run `lattice recover` on a node."
                            : "Cause: " + FindingList.withFullStop(backup.getDecision()));
        } else if (backup.getState() != TenantBackup.State.NO_BASE
                && backup.getLagSeconds()
                        > backup.getIntervalSeconds() + BACKUP_DELAY_SECONDS_MAX) {
            findings.problem(
                    "LatticeBackupLags",
                    "The backup of tenant %s is %s behind."
                            .formatted(
                                    tenant.getName(),
                                    Durations.format(Duration.ofSeconds(backup.getLagSeconds()))),
                    advice);
        } else if (backup.getState() == TenantBackup.State.NO_BASE
                || backup.getState() == TenantBackup.State.WAITING_FOR_UPGRADE) {
            findings.warning(
                    "LatticeBackupNotRestorable",
                    "The newest revisions of tenant %s cannot be restored until its backup has a new base (a full copy)."
                            .formatted(tenant.getName()),
                    backup.getState() == TenantBackup.State.NO_BASE
                            ? "The leader writes one automatically. Run `lattice backup now` to wait for it."
                            : advice);
        }
    }

    /// Only a group's leader writes backups, so a node without `backup.to` stops them while it leads.
    private void checkBackupTargets(List<NodeReport> reports) {
        if (reports.stream()
                .flatMap(report -> report.getTenantsList().stream())
                .noneMatch(tenant ->
                        tenant.hasBackup()
                                && tenant.getBackup().getState() != TenantBackup.State.ARRIVING)) {
            return;
        }
        for (NodeReport report : reports) {
            if (report.getTenantsList().stream().anyMatch(tenant -> !tenant.hasBackup())) {
                String text =
                        "Node %s has no backup.to in its configuration, so its groups are not backed up while it leads them."
                                .formatted(report.getNode());
                String advice =
                        "Copy the section `backup` from the other nodes' configuration, and restart the node.";
                boolean leads =
                        report.getGroupsList().stream()
                                .anyMatch(group -> group.getLeader().equals(report.getNode()));
                findings.add(leads, "LatticeBackupNotConfigured", text, advice);
            }
        }
    }

    /// Each leader writes to its own location, so a restore from one of them would lack what the others have.
    private void compareBackupTargets(List<NodeReport> reports) {
        Map<String, Set<String>> nodes =
                Nodes.namesBy(
                        reports,
                        report -> !report.getBackupTo().isEmpty(),
                        NodeReport::getBackupTo);
        if (nodes.size() > 1) {
            List<String> targets = new ArrayList<>();
            nodes.forEach(
                    (target, names) -> targets.add(target + " on " + String.join(", ", names)));
            findings.problem(
                    "The nodes back up to different locations: %s."
                            .formatted(String.join("; ", targets)),
                    "Set the same backup.to on all nodes, and check the environment variable LATTICE_BACKUP_TO, which overrides it. Then run `lattice backup now`.");
        }
    }

    /// An importer calls only one member, so the member that has seen it last decides.
    private void checkImports(List<NodeReport> reports) {
        if (view.getNodesList().stream()
                .anyMatch(node -> node.getState() == NodeView.State.HEARD)) {
            // That member may be one that has sent no report.
            return;
        }
        Map<String, Long> stalled = new TreeMap<>();
        reports.stream()
                .flatMap(report -> report.getTenantsList().stream())
                .filter(tenant -> tenant.getBackup().getState() == TenantBackup.State.ARRIVING)
                .forEach(tenant ->
                        stalled.merge(
                                tenant.getName(),
                                tenant.getBackup().getStalledSeconds(),
                                Math::min));
        stalled.forEach((tenant, seconds) -> {
            if (seconds > StandbyAge.STALLED_AFTER.toSeconds()) {
                findings.warning(
                        "LatticeStandbyStalled",
                        "The standby or restore of tenant %s has made no progress for %s."
                                .formatted(tenant, Durations.format(Duration.ofSeconds(seconds))),
                        "Run the same `lattice backup follow` or `lattice backup restore` command again, and read its output. Check that the original cluster still writes backups to that location.");
            }
        });
    }
}
