package io.lattice.cli.backup.restore;

import com.google.common.collect.Sets;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.ManifestFiles;
import io.lattice.cp.document.Revocations;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.SavedDocument;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.recovery.LaterAccess;
import io.lattice.server.recovery.SavedData;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Tells a standby what the backup says about its original: whom that refuses, and whether it still takes writes. A
/// promotion may be unable to read the backup, so the standby's cluster stores both. One thread uses an instance.
final class OriginalCluster {
    /// The time without a report after which the original counts as stopped. It reports every few seconds.
    private static final Duration SILENCE = Duration.ofMinutes(1);

    private final Archive archive;
    private final Importer importer;
    private final TimelineId timeline;
    private final PrintWriter out;

    private @Nullable SavedData readCatalog;
    private @Nullable RestoredCatalog catalog;

    /// The failure that the last warning named, or empty.
    private String reported = "";

    /// While the original tenant is suspended: the second of the newest report at the time when that was noticed.
    private @Nullable Long suspendedSecond;

    OriginalCluster(Archive archive, Importer importer, TimelineId timeline, PrintWriter out) {
        this.archive = archive;
        this.importer = importer;
        this.timeline = timeline;
        this.out = out;
    }

    /// Stores the original's revocations in the standby's cluster, and returns whether the original has stopped taking
    /// writes: it is silent, or it is suspended and has no unsaved ones. If the revocations cannot be stored, it warns and
    /// returns false, which holds a promotion back.
    ///
    /// @param last the newest segment, which the standby has
    boolean hasStopped(ObjectName last) throws IOException, InterruptedException {
        DocumentDraft documents;
        try {
            Owners owners = Owners.list(archive.store());
            documents = documents(owners);
            keepRevocations(documents, owners.owner());
            reported = "";
        } catch (IOException e) {
            if (!reported.equals(e.getMessage())) {
                reported = String.valueOf(e.getMessage());
                out.println(
                        "lattice: warning: cannot apply the original cluster's revocations of client certificates, so the standby cannot be promoted without --force. It keeps following the backup, and tries again. Cause: "
                                + reported);
            }
            suspendedSecond = null;
            return false;
        }
        TenantDocument tenant = documents.tenants().get(timeline.tenant());
        if (tenant == null || LaterAccess.isActive(tenant)) {
            suspendedSecond = null;
        } else if (endsAfterSuspension(last)) {
            return true;
        }
        long silentSince = Instant.now().minus(SILENCE).getEpochSecond();
        return last.second() < silentSince
                && !TimelineCoverage.isReportedSince(archive.store(), timeline.id(), silentSince);
    }

    /// Returns whether the last check has found the original tenant suspended.
    boolean isSuspended() {
        return suspendedSecond != null;
    }

    /// The suspension may reach the backup before the tenant's last writes do. Only a later report shows that a segment
    /// is the last one.
    private boolean endsAfterSuspension(ObjectName segment) throws IOException {
        List<TimelineCoverage> reports =
                TimelineCoverage.read(archive.store()).getOrDefault(timeline.id(), List.of());
        if (suspendedSecond == null) {
            suspendedSecond = reports.stream().mapToLong(TimelineCoverage::second).max().orElse(0);
        }
        long since = suspendedSecond;
        return reports.stream()
                .anyMatch(it ->
                        it.idle() && it.second() > since && it.sequence() == segment.sequence());
    }

    /// Returns the newest catalog or manifest, which is empty if configuration files define the tenants.
    private DocumentDraft documents(Owners owners) throws IOException {
        SavedData newest =
                SavedData.find(
                        archive.store(),
                        StandaloneManifest.CATALOG,
                        "",
                        archive.selection().displaced(owners));
        if (!Objects.equals(newest, readCatalog)) {
            catalog = archive.newestCatalog();
            readCatalog = newest;
        }
        if (catalog != null) {
            return catalog.savedDocuments();
        }
        if (SavedDocument.list(archive.store(), SavedDocument.Kind.MANIFEST).isEmpty()) {
            return new DocumentDraft(Set.of());
        }
        ManifestFiles files = new ManifestFiles();
        files.add("manifest", archive.manifest());
        return switch (files.alone()) {
            case ManifestDocuments.Outcome.Good(var good) -> good.draft();
            case ManifestDocuments.Outcome.Refused(var problems) ->
                    throw new IOException(
                            "the manifest in the backup is invalid: " + problems.getFirst());
        };
    }

    /// Revokes only identities that could use the standby. The others may belong to tenants that have moved here.
    ///
    /// @param life the cluster that owns the backup, or empty
    private void keepRevocations(DocumentDraft original, String life)
            throws IOException, InterruptedException {
        Set<String> revoked = Revocations.outright(original.access());
        boolean closed = original.access().getAdministratorsCount() > 0;
        if (revoked.isEmpty() && !closed) {
            return;
        }
        if (!life.isEmpty() && life.equals(importer.clusterLife())) {
            // A cluster's own catalog is newer than its backup.
            return;
        }
        Set<String> admitted = admitted(revoked);
        if (!admitted.isEmpty()) {
            importer.revoke(admitted);
            if (!admitted(revoked).isEmpty()) {
                throw new IOException(
                        "this cluster has not revoked %s. Finish its upgrade."
                                .formatted(names(admitted)));
            }
            out.printf(
                    "lattice: the original cluster has revoked the client certificates %s, so tenant %s now refuses them too%n",
                    names(admitted), importer.tenant());
        }
        // Changing the administrators could lock the operator out, so that is left to them.
        AccessStatus access = importer.access();
        Set<String> administrators = Sets.intersection(administrators(access), revoked);
        if (!administrators.isEmpty()) {
            throw new IOException(
                    "the revoked certificates %s are administrators of this cluster. Replace them with `lattice cluster close --admin`, or remove them from admin.identities."
                            .formatted(names(administrators)));
        }
        if (closed && access.getState() != AccessStatus.State.CLOSED) {
            throw new IOException(
                    "the original cluster is closed, but this cluster admits clients that are not listed. Close it with `lattice cluster close --admin`, which needs TLS.");
        }
    }

    /// Returns those of some identities that the standby would serve after a promotion, other than as administrators.
    private Set<String> admitted(Set<String> identities) throws IOException, InterruptedException {
        Identities listed = importer.document().getIdentities();
        AccessStatus access = importer.access();
        Set<String> admitted = new TreeSet<>();
        if (access.getState() == AccessStatus.State.OPEN
                || (listed.getServerNamesCount() > 0 && listed.getCertificatesCount() == 0)) {
            admitted.addAll(identities);
            access.getRevokedList().forEach(admitted::remove);
            access.getReservedList().forEach(admitted::remove);
            admitted.removeAll(administrators(access));
        }
        if (!admitted.isEmpty()) {
            admitted.removeAll(importer.listedIdentities());
        }
        listed.getCertificatesList().stream().filter(identities::contains).forEach(admitted::add);
        return admitted;
    }

    private static Set<String> administrators(AccessStatus access) {
        Set<String> all = new TreeSet<>(access.getAdministratorsList());
        all.addAll(access.getConfiguredAdministratorsList());
        return all;
    }

    private static String names(Set<String> identities) {
        return VisibleText.line(String.join(", ", identities));
    }
}
