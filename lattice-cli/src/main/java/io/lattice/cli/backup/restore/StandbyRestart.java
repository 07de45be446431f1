package io.lattice.cli.backup.restore;

import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Replaces a standby that the backup no longer continues with the newest point of the same tenant.
/// The standby keeps its name and its clients, so it never receives another tenant's data.
public final class StandbyRestart {

    private final Archive archive;
    private final Importer importer;

    public StandbyRestart(Archive archive, Importer importer) {
        this.archive = archive;
        this.importer = importer;
    }

    /// Replaces the standby's data. It leaves a tenant alone that is no standby.
    ///
    /// @param timelineId the timeline, or null for the newest
    /// @param confirmed whether the user gives up changes that the new copy may lack
    public void run(
            String tenant, @Nullable String timelineId, boolean confirmed, Progress progress)
            throws IOException, InterruptedException {
        importer.refresh();
        TimelineId followed = TimelineId.importedBy(importer.residence());
        if (followed == null || !importer.isArriving()) {
            return;
        }
        Restore restore = archive.plan(tenant, timelineId, new RestoreTarget.Latest());
        Point at = Point.parse(importer.residence().getPosition());
        boolean sameTimeline = restore.timeline().equals(followed);
        if (sameTimeline && restore.point().equals(at)) {
            return;
        }
        if (!isSameTenant(followed, at, restore.timeline(), timelineId != null)) {
            throw new IOException(otherTenant(restore.timeline(), importer));
        }
        if (!confirmed && (!sameTimeline || restore.revision() < importer.revision())) {
            throw new IOException(
                    "--start-over would delete the data of the standby %s (revision %d of timeline %s) and replace it with revision %d of timeline %s, which may lack some of the standby's changes. To do that anyway, add --yes."
                            .formatted(
                                    importer.tenant(),
                                    importer.revision(),
                                    followed,
                                    restore.revision(),
                                    restore.timeline()));
        }
        try {
            TenantRestore.replace(archive, restore, importer, progress);
        } catch (EtcdException e) {
            if (e.is(Refusal.IMPORT_CONFLICT)) {
                throw new IOException(
                        "--start-over was refused for tenant %s: either another import into it is running, or a node runs an older version (the cluster needs feature level 4). Stop the other import or upgrade all nodes, and try again."
                                .formatted(importer.tenant()),
                        e);
            }
            throw e;
        }
    }

    /// Returns whether a timeline belongs to the tenant whose data the standby holds.
    ///
    /// @param chosen whether the user has named that timeline
    private boolean isSameTenant(TimelineId followed, Point at, TimelineId next, boolean chosen)
            throws IOException {
        if (!followed.tenant().equals(next.tenant())) {
            return false;
        }
        Timeline old = Timeline.list(archive.store(), followed);
        if (old.objects().isEmpty()) {
            if (chosen) {
                return true;
            }
            throw new IOException(
                    "the backup no longer has timeline %s, which the standby followed, so it is unknown whether timeline %s belongs to the same tenant. If you know that it does, add --timeline %s."
                            .formatted(followed, next, next.id()));
        }
        ObjectName held = old.at(at.sequence()).stream().findFirst().orElse(old.objects().first());
        String id = tenantId(archive, followed, held);
        // Tenants without an id differ only by an erasure between their timelines, or by their
        // data.
        boolean erased =
                id.isEmpty()
                        && ErasureMark.list(archive.store(), followed.tenant()).stream()
                                .anyMatch(mark ->
                                        mark.ends(old)
                                                && mark.timeline().ordinal() < next.ordinal());
        return !erased
                && !(id.isEmpty()
                        && !archive.selection().formerOwner()
                        && archive.tenant(next.tenant()).wasReused(followed, next))
                && id.equals(
                        tenantId(
                                archive,
                                next,
                                Timeline.list(archive.store(), next).objects().last()));
    }

    /// Returns the id of the tenant whose data an object holds.
    static String tenantId(Archive archive, TimelineId timeline, ObjectName name)
            throws IOException {
        return Provenance.of(archive.store(), timeline, name).tenantId();
    }

    /// Describes why a standby does not take a timeline's data.
    static String otherTenant(TimelineId timeline, Importer importer) {
        return "timeline %s holds the data of another tenant than the one that the standby %s has followed. To follow that other tenant, create a new tenant and pass it to --into."
                .formatted(timeline, importer.tenant());
    }
}
