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
                    "--start-over would delete the standby %s at revision %d of %s, and copy revision %d of %s, which may lack some of its changes. Add --yes to do that"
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
                        "--start-over: found another import into tenant %s, or a node of an older version; allowed one import, in a cluster with feature level 4"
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
                    "the backup no longer has %s, so it cannot tell whether %s belongs to the same tenant. If it does, add --timeline %s"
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
        return "found the data of another tenant in %s; allowed the tenant that the standby %s has followed. Create a tenant for the other one, and follow --into that"
                .formatted(timeline, importer.tenant());
    }
}
