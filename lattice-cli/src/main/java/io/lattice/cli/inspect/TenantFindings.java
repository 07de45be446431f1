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
    }

    private void checkAdoption(TenantReport tenant) {
        if (tenant.getCancelled()) {
            findings.warning(
                    "Tenant %s refuses clients, because its adoption was cancelled."
                            .formatted(tenant.getName()),
                    "Once no client of etcd points there, `lattice adopt finish --tenant %s` opens it, empty."
                            .formatted(tenant.getName()));
        }
        if (tenant.getFollowingFails()) {
            findings.warning(
                    "LatticeAdoptionFailing",
                    "Tenant %s is not known to equal the etcd that it follows."
                            .formatted(tenant.getName()),
                    "`lattice adopt status --tenant %s` names the cause."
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
                                "At its recent rate, tenant %s reaches its quota in %s."
                                        .formatted(tenant.getName(), FindingList.time(seconds)),
                                usageAdvice(tenant) + " Compact its history, or raise the quota."));
    }

    void checkAlarms(TenantReport tenant) {
        if (tenant.getAlarmsList().contains(AlarmType.CORRUPT.name())) {
            findings.problem(
                    "LatticeMemberCorrupt",
                    "Tenant %s has the alarm CORRUPT, and its writes are refused."
                            .formatted(tenant.getName()),
                    "`etcdctl alarm list` names the member. Follow docs/troubleshooting.md.");
        }
        if (tenant.getAlarmsList().contains(AlarmType.NOSPACE.name())) {
            findings.problem(
                    "LatticeNoSpace",
                    "Tenant %s is full, and its writes are refused.".formatted(tenant.getName()),
                    usageAdvice(tenant) + " Follow docs/free-space.md.");
        } else if (tenant.getQuotaBytes() > 0
                && tenant.getStoredBytes() > QUOTA_SHARE_MAX * (double) tenant.getQuotaBytes()) {
            findings.warning(
                    "Tenant %s uses %s of its quota of %s."
                            .formatted(
                                    tenant.getName(),
                                    Table.bytes(tenant.getStoredBytes()),
                                    Table.limit(tenant.getQuotaBytes())),
                    usageAdvice(tenant) + " Compact its history, or raise the quota.");
        }
    }

    private String usageAdvice(TenantReport tenant) {
        return view.getTenantsCount() == 1
                ? "`lattice du` shows what fills it."
                : "`lattice du --tenant %s` shows its clients and listed administrators what fills it."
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
                            "Tenant %s is not in its group, and serves no clients."
                                    .formatted(tenant),
                            "`lattice tenant show %s` tells an administrator what to do."
                                    .formatted(tenant));
                }
            }
        }
    }

    private void checkBackup(TenantReport tenant) {
        BackupReport backup = tenant.getBackup();
        String advice = "`lattice backup status` shows the details.";
        if (tenant.hasGapSeconds() && tenant.getGapSeconds() < GAP_SECONDS_MAX) {
            findings.warning(
                    "LatticeBackupGap",
                    "The backup of tenant %s got a gap %s ago, whose revisions cannot be restored."
                            .formatted(tenant.getName(), FindingList.time(tenant.getGapSeconds())),
                    advice);
        }
        if (backup.getState() == TenantBackup.State.FAILING) {
            findings.problem(
                    "LatticeBackupFailing",
                    "The backup of tenant %s fails.".formatted(tenant.getName()),
                    backup.getDecision().isEmpty()
                            ? advice
                                    + " If disks were lost or put back, run `lattice recover` on a node."
                            : "The cause is that %s.".formatted(backup.getDecision()));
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
                    "The newest revisions of tenant %s cannot be restored until its backup has a new base."
                            .formatted(tenant.getName()),
                    backup.getState() == TenantBackup.State.NO_BASE
                            ? "The leader writes one by itself, and `lattice backup now` waits for it."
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
                        "Node %s has no backup.to, so its groups are not backed up while it leads them."
                                .formatted(report.getNode());
                String advice = "Give all nodes the same section `backup`.";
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
                    "Give all nodes the same backup.to, which the variable LATTICE_BACKUP_TO overrides. Then run `lattice backup now`.");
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
                        "Run its `lattice backup follow` or `lattice backup restore` again, and read its output. Check that the original cluster still backs up there.");
            }
        });
    }
}
