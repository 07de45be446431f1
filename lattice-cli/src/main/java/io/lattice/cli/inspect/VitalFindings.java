package io.lattice.cli.inspect;

import io.lattice.cli.terminal.Table;
import io.lattice.proto.console.ClusterViewOrBuilder;
import io.lattice.proto.inspect.DiskReport;
import io.lattice.proto.inspect.Excess;
import io.lattice.proto.inspect.ExpiringCertificate;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeVitals;
import io.lattice.server.time.Moments;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Judges what the nodes measure about themselves: disks, certificates, failures and settings.
record VitalFindings(ClusterViewOrBuilder view, List<NodeReport> reports, FindingList findings) {
    private static final long STALLED_FSYNC_MS = 2_000;

    /// Two segments of the log. It matters only on a tiny file system.
    private static final long FREE_BYTES_MIN = 16 << 20;

    private static final double OPEN_FILES_SHARE_MAX = 0.8;

    /// An outage that is this near may begin before anybody looks again.
    private static final Duration URGENT = Duration.ofDays(3);

    private static final String DISK_ADVICE =
            "Check the disk that holds the Raft log (paths.wal_dir). Every write waits for an fsync on a majority of the nodes.";

    /// Finds the disks that hang together, so that none of their nodes counts as sick.
    void checkStalledDisks() {
        for (NodeReport report : reports) {
            long fsyncMs = report.getVitals().getFsyncMs();
            if (fsyncMs >= STALLED_FSYNC_MS && !isSick(report.getNode())) {
                findings.problem(
                        "LatticeSyncSlow",
                        "The disk of node %s takes %s or more for an fsync."
                                .formatted(report.getNode(), FindingList.time(fsyncMs / 1_000)),
                        DISK_ADVICE);
            }
        }
    }

    private boolean isSick(String name) {
        return view.getNodesList().stream()
                .anyMatch(node -> node.getName().equals(name) && !node.getSickness().isEmpty());
    }

    void checkOthers() {
        Map<ExpiringCertificate, Set<String>> certificates = new LinkedHashMap<>();
        Set<String> electing = new HashSet<>();
        for (NodeReport report : reports) {
            String node = report.getNode();
            NodeVitals vitals = report.getVitals();
            ClusterSurvey.disks(report).forEach(disk -> checkDisk(node, disk));
            for (Excess excess : vitals.getExcessesList()) {
                // All members see the same elections.
                if (excess.getKind() != Excess.Kind.LEADER_CHANGES
                        || electing.add(excess.getSubject())) {
                    checkExcess(node, excess);
                }
            }
            vitals.getCertificatesList()
                    .forEach(certificate ->
                            certificates
                                    .computeIfAbsent(certificate, _ -> new TreeSet<>())
                                    .add(node));
            vitals.getContradictionsList()
                    .forEach(text ->
                            findings.warning(
                                    "The configuration of node %s has conflicting settings: %s"
                                            .formatted(node, FindingList.withFullStop(text)),
                                    "Correct the configuration, and restart the node."));
            vitals.getCertificateProblemsList()
                    .forEach(text ->
                            findings.warning(
                                    "Node %s has unusable TLS files: %s"
                                            .formatted(node, FindingList.withFullStop(text)),
                                    "Correct the files before the node restarts. It reloads them by itself. See docs/security.md."));
            if (vitals.getOpenFiles() > OPEN_FILES_SHARE_MAX * (double) vitals.getOpenFilesMax()) {
                findings.warning(
                        "LatticeFileDescriptorsLow",
                        "Node %s uses %s of its %s file descriptors."
                                .formatted(
                                        node,
                                        Table.count(vitals.getOpenFiles()),
                                        Table.count(vitals.getOpenFilesMax())),
                        "Look for a client that leaks connections, or raise the limit on open files (LimitNOFILE in systemd).");
            }
        }
        certificates.forEach(
                (certificate, nodes) -> checkCertificate(certificate, String.join(", ", nodes)));
        new SettingFindings(reports, findings).check();
    }

    private void checkDisk(String node, DiskReport disk) {
        String advice = "Free some space. A node stops when its disk is full.";
        if (disk.getBytes() > 0
                && disk.getFreeBytes() < Math.max(FREE_BYTES_MIN, disk.getBytes() / 10)) {
            findings.warning(
                    "LatticeDiskSpaceLow",
                    "Node %s has only %s of free disk space for paths.%s."
                            .formatted(node, Table.bytes(disk.getFreeBytes()), disk.getDirectory()),
                    advice);
        }
        if (disk.hasFullSeconds()) {
            findings.warning(
                    "At its recent rate of growth, the disk of paths.%s on node %s will be full in %s."
                            .formatted(
                                    disk.getDirectory(),
                                    node,
                                    FindingList.time(disk.getFullSeconds())),
                    advice);
        }
    }

    private void checkCertificate(ExpiringCertificate certificate, String nodes) {
        long left = certificate.getSecond() - Instant.now().getEpochSecond();
        String name =
                certificate.getName().isEmpty()
                        ? "of another tenant"
                        : '"' + certificate.getName() + '"';
        String subject =
                switch (certificate.getKind()) {
                    case NODE, UNRECOGNIZED ->
                            "The certificate %s of node %s".formatted(name, nodes);
                    case CA -> "The CA certificate %s on %s".formatted(name, nodes);
                    case CLIENT -> "A client certificate %s, seen on %s,".formatted(name, nodes);
                };
        String advice =
                switch (certificate.getKind()) {
                    case NODE, UNRECOGNIZED ->
                            "Renew the certificate, and replace its files. The node reloads them without a restart, and logs it if that fails.";
                    case CA ->
                            "Replace the CA as docs/security.md describes. If nothing uses this CA any more, remove it from the CA file.";
                    case CLIENT ->
                            "Give the client a new certificate. It cannot open new connections with an expired one.";
                };
        boolean stopsCluster = certificate.getKind() != ExpiringCertificate.Kind.CLIENT;
        findings.add(
                stopsCluster && left < URGENT.toSeconds(),
                "LatticeCertificateExpires",
                "%s %s at %s."
                        .formatted(
                                subject,
                                left < 0 ? "expired" : "expires in " + FindingList.time(left) + ",",
                                Moments.format(certificate.getSecond())),
                advice);
    }

    private void checkExcess(String node, Excess excess) {
        String count = Table.count(excess.getCount());
        // A call that fails now may have begun before the period.
        String share = count + " of " + Table.count(Math.max(excess.getCount(), excess.getTotal()));
        String lately = "In the last %s, ".formatted(FindingList.time(excess.getSeconds()));
        String whoFails =
                "Run `lattice status --since 10m` to see the errors, and `lattice top` to see which clients get them.";
        switch (excess.getKind()) {
            case FAILED_CALLS ->
                    findings.warning(
                            "LatticeErrorRateHigh",
                            lately + "%s calls to node %s failed.".formatted(share, node),
                            whoFails);
            case FAILED_PUTS ->
                    findings.warning(
                            "LatticeRevisionStalled",
                            lately + "%s puts to node %s failed.".formatted(share, node),
                            whoFails);
            case STALE_ROUTING ->
                    findings.warning(
                            "LatticeStaleRouting",
                            lately
                                    + "node %s refused %s calls with an outdated routing epoch."
                                            .formatted(node, count),
                            "Make the clients send the current epoch in the metadata lattice-routing-epoch, or none. `lattice tenant show NAME` prints it.");
            case SLOW_FSYNCS ->
                    findings.warning(
                            "LatticeSyncSlow",
                            lately
                                    + "%s fsyncs on node %s took over half a second."
                                            .formatted(share, node),
                            DISK_ADVICE);
            case FSYNC_TIME ->
                    findings.warning(
                            lately
                                    + "the disk of node %s took %s ms for an fsync on average."
                                            .formatted(
                                                    node,
                                                    Table.count(
                                                            excess.getCount()
                                                                    / Math.max(
                                                                            1, excess.getTotal()))),
                            DISK_ADVICE);
            case SICKNESS -> {
                if (!isSick(node)) {
                    findings.warning(
                            "LatticeNodeSick",
                            lately
                                    + "node %s was sick (much slower or harder to reach than its peers) for %s."
                                            .formatted(node, FindingList.time(excess.getCount())),
                            "Read its log for the cause. See docs/sick-nodes.md.");
                }
            }
            case LEADER_CHANGES ->
                    findings.warning(
                            "LatticeLeaderChangesOften",
                            lately
                                    + "the leader of group %s changed %s times."
                                            .formatted(excess.getSubject(), count),
                            "Unless restarts explain that, check the nodes' disks, their CPU limits and the network between them.");
            case THROTTLED_CALLS ->
                    findings.warning(
                            "LatticeTenantThrottled",
                            lately
                                    + "the rate quota of tenant %s refused %s calls on node %s."
                                            .formatted(excess.getSubject(), count, node),
                            "Run `lattice top` to find the busiest clients. Reduce their load, or raise the quota with `lattice tenant set`.");
            case SLOW_CALLS ->
                    findings.warning(
                            lately + "%s requests to node %s were slow.".formatted(share, node),
                            "Run `lattice status --since 10m` to see what is unusual, and `lattice top` to see the clients.");
            case UNRECOGNIZED ->
                    findings.warning(
                            "Node %s reports a kind of problem that this version of `lattice` does not know."
                                    .formatted(node),
                            "Run `lattice status` with the same version of Lattice as the node.");
        }
    }
}
