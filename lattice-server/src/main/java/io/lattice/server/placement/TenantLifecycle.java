package io.lattice.server.placement;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.Revocations;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.EraseCopyRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.recovery.LaterAccess;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Changes and erases tenants. The document is deleted last, so an interrupted erasure leaves one, and the
/// same call completes it.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class TenantLifecycle {
    /// How long one call works on an erasure.
    private static final Duration ERASE_TIME = Duration.ofSeconds(3);

    private final ClusterCatalog catalog;
    private final GroupCalls groups;
    private final TenantListing listing;
    private final SavedTenants savedTenants;
    private final String defaultTenant;

    public TenantLifecycle(
            ClusterCatalog catalog,
            GroupCalls groups,
            SavedTenants savedTenants,
            String defaultTenant) {
        this.catalog = catalog;
        this.groups = groups;
        this.listing = new TenantListing(catalog);
        this.savedTenants = savedTenants;
        this.defaultTenant = defaultTenant;
    }

    /// Changes a tenant's settings.
    ///
    /// @param caller the tenant whose client makes the call
    public TenantStatus update(UpdateTenantRequest request, String caller)
            throws InterruptedException {
        String name = request.getName();
        ManifestDocuments changed =
                catalog.change((draft, _) -> {
                    TenantDocument before = ClusterCatalog.tenant(draft, name);
                    requireNotErasing(name, before);
                    TenantDocument after =
                            TenantSettings.apply(
                                    before, request, Revocations.outright(draft.access()));
                    if (!TenantSettings.isActive(after)) {
                        requireDispensable(name, caller);
                    }
                    draft.tenants().put(name, after);
                    if (request.getRevokeCount() > 0) {
                        LaterAccess.revoke(draft, name, Set.copyOf(request.getRevokeList()));
                    }
                });
        return listing.show(name, Objects.requireNonNull(changed.tenants().get(name)));
    }

    static void requireNotErasing(String name, TenantDocument document) {
        if (document.getErasing()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "tenant %1$s is being erased, and can no longer be changed. Complete the erasure with `lattice tenant erase %1$s`."
                            .formatted(name));
        }
    }

    /// Administrators are clients of a tenant too, so they could not take such a change back.
    private void requireDispensable(String name, String caller) {
        if (name.equals(defaultTenant) || name.equals(caller)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot suspend or erase tenant %s: administrators reach the cluster through it, and would be locked out. The default tenant can never be suspended or erased. For any other tenant, connect through a different one."
                            .formatted(name));
        }
    }

    /// Erases a suspended tenant, or the data of a name that has no document. It works on that for a few
    /// seconds at most. Repeating a finished erasure succeeds, and writes a mark that the backup lacks.
    public EraseTenantResponse erase(String name, String caller) throws InterruptedException {
        requireDispensable(name, caller);
        CatalogStore.Version read = catalog.read();
        TenantDocument known = read.draft().tenants().get(name);
        NameSurvey found =
                known == null
                        ? catalog.survey(read, name)
                        : catalog.survey(read, name, known.getGroup(), ErasureBackup.OPERATION);
        if (known == null && found.copies().isEmpty() && found.wasUsed()) {
            return EraseTenantResponse.newBuilder()
                    .setDone(true)
                    .setBackupWarning(markLate(name, found.silentGroups(read)))
                    .addAllUncheckedGroups(found.silentGroups(read))
                    .build();
        }
        TenantDocument document =
                known == null && !found.copies().isEmpty()
                        ? claimOwnerless(found)
                        : beginErasing(ClusterCatalog.tenant(read.draft(), name), found);
        ErasureBackup backup =
                new ErasureBackup(catalog, groups, savedTenants, name, document.getGroup());
        EraseTenantResponse.Builder response =
                EraseTenantResponse.newBuilder().setBackupWarning(backup.end());
        Deadline end = Blocking.deadline(ERASE_TIME);
        for (Map.Entry<String, KeyspaceState> group : found.groups().entrySet()) {
            // Other groups may have stale copies, or those of failed moves.
            boolean holds =
                    group.getKey().equals(document.getGroup())
                            || group.getValue().getUsed()
                            || group.getValue().getResidence().getState()
                                    == Residence.State.INCOMING;
            if (holds && !eraseIn(found, group.getKey(), document.getRoutingEpoch(), end)) {
                return response.build();
            }
        }
        var _ = catalog.change((draft, _) -> draft.tenants().remove(name, document));
        return response.setDone(true).addAllUncheckedGroups(found.silentGroups(read)).build();
    }

    /// Records a finished erasure in a backup that was away. Returns a warning, or an empty string.
    private String markLate(String name, List<String> silentGroups) throws InterruptedException {
        try {
            String timeline = savedTenants.unmarkedTimeline(name);
            if (timeline.isEmpty()) {
                return "";
            }
            if (!silentGroups.isEmpty()) {
                // The timeline may be that of data which such a group still has.
                return ErasureBackup.unmarked(
                        name, "no response from group " + String.join(", ", silentGroups));
            }
            // A tenant that is created after this check begins a later timeline.
            if (catalog.read().draft().tenants().containsKey(name)) {
                throw ClusterCatalog.changedMeanwhile(name);
            }
            savedTenants.markErased(name, timeline);
            return "";
        } catch (IOException e) {
            return ErasureBackup.unmarked(name, e.getMessage());
        }
    }

    /// Erases a keyspace, and returns whether that was finished in time. The group's leader erases the rest.
    private boolean eraseIn(NameSurvey found, String group, long epoch, Deadline end)
            throws InterruptedException {
        catalog.endMove(found, group);
        ResidenceStep.Builder erase = ResidenceStep.newBuilder().setEpoch(epoch);
        erase.getEraseBuilder().setServed(true);
        while (catalog.step(found.name(), group, erase.build()).getLeftovers()) {
            if (end.isExpired()) {
                return false;
            }
        }
        return true;
    }

    /// Marks the document, so that nobody resumes or moves a tenant that is partly erased.
    private TenantDocument beginErasing(TenantDocument seen, NameSurvey found)
            throws InterruptedException {
        String name = found.name();
        requireUnused(name, seen);
        if (!seen.getErasing()) {
            requireNoFence(name, found.residence(seen.getGroup()));
        }
        Whereabouts where = catalog.locate(seen, found);
        if (!where.foreign().isEmpty()) {
            throw where.refusal();
        }
        // The group with the newest copy knows the timeline that the backup has to end.
        TenantCopy newest = where.newest();
        long epoch = nextEpoch(seen, found.highestEpoch());
        TenantDocument marked =
                seen.getErasing() && seen.getRoutingEpoch() >= found.highestEpoch()
                        ? seen
                        : (newest == null || newest.getGroup().equals(seen.getGroup())
                                        ? seen.toBuilder().setRoutingEpoch(epoch)
                                        : TenantCreation.placed(seen, newest.getGroup(), epoch))
                                .setErasing(true)
                                .build();
        return mark(name, seen, marked);
    }

    /// Gives data without a document one that is being erased.
    private TenantDocument claimOwnerless(NameSurvey found) throws InterruptedException {
        List<TenantCopy> copies = found.copies();
        TenantCopy newest = Collections.max(copies, Comparator.comparingLong(TenantCopy::getSince));
        if (copies.stream().anyMatch(copy -> !copy.getTenantId().equals(newest.getTenantId()))) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "this name has data of different former tenants, %s. Erase one copy at a time with --data-in GROUP."
                            .formatted(NameSurvey.describe(copies)));
        }
        return mark(
                found.name(),
                null,
                TenantDocument.newBuilder()
                        .setId(newest.getTenantId())
                        .setGroup(newest.getGroup())
                        .setSince(newest.getSince())
                        .setRoutingEpoch(found.highestEpoch() + 1)
                        .setActive(false)
                        .setErasing(true)
                        .build());
    }

    /// Replaces a document, unless it has changed since the groups were asked.
    private TenantDocument mark(String name, @Nullable TenantDocument seen, TenantDocument marked)
            throws InterruptedException {
        var _ =
                catalog.change((draft, _) -> {
                    TenantDocument latest = draft.tenants().put(name, marked);
                    if (!Objects.equals(latest, seen) && !marked.equals(latest)) {
                        throw ClusterCatalog.changedMeanwhile(name);
                    }
                });
        return marked;
    }

    /// Erases the data that one group holds under a name, and leaves the document alone. A tenant has to
    /// be suspended before it loses the copy that it may be served from.
    public EraseTenantResponse eraseCopy(EraseCopyRequest request) throws InterruptedException {
        String name = request.getName();
        String group = request.getCopy().getGroup();
        CatalogStore.Version read = catalog.read();
        ClusterCatalog.requireGroup(read.draft(), group);
        ClusterCatalog.requireUsableName(read, name);
        TenantDocument known = read.draft().tenants().get(name);
        NameSurvey found = catalog.survey(read, name, group, ErasureBackup.OPERATION);
        Residence residence = found.residence(group);
        EraseTenantResponse.Builder response = EraseTenantResponse.newBuilder();
        if (residence.getState() == Residence.State.GONE) {
            return response.setDone(true).build();
        }
        if (residence.getSince() != request.getCopy().getSince()
                || !residence.getTenantId().equals(request.getCopy().getTenantId())) {
            throw ClusterCatalog.changedMeanwhile(name);
        }
        if (known != null && catalog.locate(known, found).owns(request.getCopy())) {
            requireNotMoving(name, known);
            if (group.equals(known.getGroup()) || !catalog.locate(known, found).isInPlace()) {
                requireDispensable(name, defaultTenant);
                requireUnused(name, known);
                if (group.equals(known.getGroup())) {
                    requireNoFence(name, residence);
                }
                response.setBackupWarning(
                        new ErasureBackup(catalog, groups, savedTenants, name, group).saveLast());
            }
        }
        if (!Objects.equals(known, catalog.read().draft().tenants().get(name))) {
            throw ClusterCatalog.changedMeanwhile(name);
        }
        var _ =
                eraseIn(
                        found,
                        group,
                        Keyspace.highestEpoch(residence) + 1,
                        Blocking.deadline(ERASE_TIME));
        return response.setDone(true).build();
    }

    /// Returns an epoch above those of a document and above another one.
    static long nextEpoch(TenantDocument document, long other) {
        return Math.max(Math.max(document.getRoutingEpoch(), document.getMoveEpoch()), other) + 1;
    }

    private static void requireUnused(String name, TenantDocument document) {
        if (TenantSettings.isActive(document)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot erase the data of tenant %1$s while it is active. Suspend it first with `lattice tenant suspend %1$s`."
                            .formatted(name));
        }
        requireNotMoving(name, document);
    }

    /// Only the tenant knows why its etcd is fenced, so it must not vanish before that is settled.
    private static void requireNoFence(String name, Residence residence) {
        SwitchAttempt.Stage stage = residence.getAdoption().getAttempt().getStage();
        if (stage != SwitchAttempt.Stage.NONE) {
            boolean done = stage == SwitchAttempt.Stage.DONE;
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot erase the data of tenant %s: its adoption %s fenced the etcd cluster that it was copied from. Run %s first."
                            .formatted(
                                    name,
                                    done ? "has" : "may have",
                                    done ? "`lattice adopt finish`" : "`lattice adopt cancel`"));
        }
    }

    private static void requireNotMoving(String name, TenantDocument document) {
        if (!document.getMoveTo().isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "tenant %1$s is moving to group %2$s. Wait for the move, or cancel it with `lattice tenant move %1$s --cancel`."
                            .formatted(name, document.getMoveTo()));
        }
    }
}
