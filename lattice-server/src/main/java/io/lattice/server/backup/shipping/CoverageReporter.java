package io.lattice.server.backup.shipping;

import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports the [TimelineCoverage] of all tenants that this node leads in one object. One thread uses an instance.
final class CoverageReporter {

    private static final Logger LOG = LoggerFactory.getLogger(CoverageReporter.class);

    /// Deleting seldom lets a copy of the location finish without missing a listed file.
    private static final int REPORTS_PER_PRUNE = 120;

    private final Shipping shipping;
    private final long writer = new SecureRandom().nextLong();

    /// A timeline stays for the retention, because its next leader may be unable to report.
    private final Map<String, TimelineCoverage> timelines = new HashMap<>();

    private long reports;
    private boolean failing;

    CoverageReporter(Shipping shipping) {
        this.shipping = shipping;
    }

    void report(List<HostedTenant> led) throws InterruptedException {
        Ownership ownership = shipping.ownership();
        Owners.Settings settings = ownership.owners().settingsOf(ownership.life());
        if (settings == null || ownership.isInDoubt()) {
            return;
        }
        long oldest = shipping.expiry().lastOldestSecond();
        timelines.values().removeIf(known -> known.second() < oldest);
        try {
            for (List<HostedTenant> ofGroup :
                    led.stream()
                            .collect(Collectors.groupingBy(tenant -> tenant.tenant().group()))
                            .values()) {
                note(ofGroup);
            }
            Continuity.requireKey(shipping.store(), settings.keyId());
            if (reports++ % REPORTS_PER_PRUNE == 0) {
                TimelineCoverage.prune(shipping.store(), oldest);
            }
            TimelineCoverage.Report report =
                    new TimelineCoverage.Report(writer, reports, shipping.clock().epochSecond());
            report.write(shipping.store(), timelines.values());
            shipping.voters().noteWritten(report.path());
            failing = false;
        } catch (IOException | StoreUnavailableException e) {
            if (!failing) {
                LOG.warn(
                        "could not record in the backup up to what time it is complete, and will try again: {} (if this persists, see LatticeBackupFailing in docs/troubleshooting.md)",
                        e.getMessage());
            }
            failing = true;
        }
    }

    private void note(List<HostedTenant> ofGroup) throws InterruptedException {
        try {
            long now = Marks.currentSecond(ofGroup.getFirst().group(), shipping.clock());
            ofGroup.forEach(tenant -> note(tenant.backup(), now));
        } catch (CancellationException e) {
            LOG.debug("another leader may have acknowledged changes", e);
        }
    }

    private void note(TenantBackup tenant, long now) {
        BackupMark mark = tenant.getMark();
        boolean idle = tenant.getRevision() == mark.getRevision();
        // A failed segment may hold a change of the users, which has no revision. After a clock has
        // jumped ahead, the time of the oldest unsaved change is not known.
        boolean known =
                idle
                        ? mark.getSegmentFailure().isEmpty()
                        : !TimeMarks.isFuture(tenant.getChangedSecond(), now);
        if (tenant.getRestorable() && known) {
            timelines.put(
                    mark.getTimeline(),
                    new TimelineCoverage(
                            mark.getTimeline(),
                            mark.getSequence(),
                            idle ? now : tenant.getUnsavedSecond(),
                            idle));
        }
    }
}
