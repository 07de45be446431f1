package io.lattice.server.adoption;

import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.store.DirectClients;
import io.lattice.server.time.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Tells an operator what a source is like, what following costs it, and what a switch will need.
final class SourceFindings {
    private SourceFindings() {}

    /// Returns the findings, one in each line.
    ///
    /// @param followers the other tenants that follow this etcd
    static List<String> of(SourceAccess access, SourceCluster.Survey source, List<String> followers)
            throws InterruptedException {
        StatusResponse status = source.status();
        SourceMember member = source.member();
        List<String> lines = new ArrayList<>();
        int members = member.members().getMembersCount();
        Duration interval = access.config().compareIntervalAt(status.getDbSize());
        lines.add(
                "Found:   etcd %s with %d member(s) and a database of %s"
                        .formatted(status.getVersion(), members, size(status.getDbSize())));
        lines.add(
                "Cost:    one watch, a few small calls a second, and a snapshot now, every %s, and after an outage or a change of users"
                        .formatted(Durations.format(interval)));
        try (SourceMetrics metrics = access.openMetrics()) {
            long known = metrics.quotaBytes(status);
            long quota = SnapshotGuard.orAssumed(known, status);
            if (quota < Long.MAX_VALUE) {
                lines.add(
                        "Budget:  etcd's database grows during a snapshot, so Lattice aborts a snapshot before the database reaches %s of %s quota of %s"
                                .formatted(
                                        size(SnapshotGuard.bytesMax(status, quota)),
                                        known == 0 ? "an assumed" : "the",
                                        size(quota)));
            }
            String obstacle =
                    new BypassCount(member, metrics)
                            .check(DirectClients.getDefaultInstance(), 0)
                            .getFailure();
            lines.add(
                    obstacle.isEmpty()
                            ? "Switch:  possible once all clients use Lattice"
                            : "Switch:  needs --force unless you fix this: "
                                    + SourceException.punctuated(obstacle));
        }
        for (String follower : followers) {
            lines.add(
                    "Warning: tenant %s already follows this etcd. Each copy adds load to etcd, and counts as a direct client of etcd when you switch the other copy."
                            .formatted(follower));
        }
        if (!SourceCluster.alarms(status).isEmpty()) {
            lines.add(
                    "Alarm:   etcd has NOSPACE, so writes through Lattice also fail until the switch");
        }
        if (member.authStatus(SourceMember.CALL_TIMEOUT).getEnabled()) {
            lines.add(
                    "Users:   after a change of etcd's users or roles, calls through Lattice (except keepalives) wait until it has copied a snapshot");
        }
        return lines.stream().map(VisibleText::line).toList();
    }

    private static String size(long bytes) {
        return Math.ceilDiv(bytes, 1 << 20) + " MiB";
    }
}
