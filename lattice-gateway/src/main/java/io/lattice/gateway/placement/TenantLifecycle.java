package io.lattice.gateway.placement;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Collectors;

/// Creates, changes and erases tenants. The document is written first when a tenant is created, and
/// deleted last when it is erased. An interrupted operation therefore leaves a document, and the
/// same call completes it.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class TenantLifecycle {
    /// How long one call works on an erasure.
    private static final Duration ERASE_TIME = Duration.ofSeconds(3);

    private final ClusterCatalog catalog;
    private final GroupClient groups;
    private final TenantListing listing;
    private final ErasureRecorder erasures;
    private final String defaultTenant;

    public TenantLifecycle(
            ClusterCatalog catalog,
            GroupClient groups,
            ErasureRecorder erasures,
            String defaultTenant) {
        this.catalog = catalog;
        this.groups = groups;
        this.listing = new TenantListing(catalog);
        this.erasures = erasures;
        this.defaultTenant = defaultTenant;
    }

    /// Creates a tenant, or completes its creation.
    public TenantStatus create(CreateTenantRequest request) throws InterruptedException {
        String name = request.getName();
        CatalogStore.Version read = catalog.read();
        DocumentDraft documents = read.draft();
        TenantDocument settings =
                TenantSettings.apply(
                        TenantDocument.getDefaultInstance(), request.getSettings(), List.of());
        TenantDocument known = documents.tenants().get(name);
        if (known != null) {
            return complete(request, known, documents.groupNames());
        }
        if (!request.getGroup().isEmpty()) {
            ClusterCatalog.requireGroup(documents, request.getGroup());
        }
        int keyspace = StandaloneManifest.keyspace(name);
        Map<String, GroupState> states =
                catalog.survey(documents.groupNames(), _ -> List.of(keyspace));
        if (states.values().stream().anyMatch(TenantLifecycle::hasData)) {
            // The data may be another tenant's, if the name is invalid or maps to the same
            // keyspace.
            DocumentDraft tried = read.draft();
            tried.tenants()
                    .put(
                            name,
                            settings.toBuilder()
                                    .setGroup(documents.groupNames().getFirst())
                                    .build());
            var _ = ClusterCatalog.validated(tried);
        }
        String group = place(request, documents, states);
        GroupState state =
                states.containsKey(group)
                        ? states.get(group)
                        : groups.describe(group, List.of(keyspace), ClusterCatalog.CALL_TIMEOUT);
        GroupHandlers.requireUpgraded(group, state.getFeatureLevel());
        if (hasData(state) && !request.getKeepData()) {
            throw dataFound(name, group);
        }
        long highest = Keyspace.highestEpoch(state.getKeyspaces(0).getResidence());
        Set<TenantDocument> proposed = new HashSet<>();
        ManifestDocuments stored =
                catalog.store((draft, seen) -> {
                    TenantDocument found = draft.tenants().get(name);
                    if (found == null) {
                        // The revision exceeds the epochs of all earlier tenants of this name, also
                        // in groups that have not responded.
                        long epoch = Math.max(seen.revision(), highest) + 1;
                        TenantDocument document =
                                settings.toBuilder()
                                        .setGroup(group)
                                        .setRoutingEpoch(epoch)
                                        .setSince(epoch)
                                        .build();
                        draft.tenants().put(name, document);
                        proposed.add(document);
                    } else if (!proposed.contains(found)) {
                        // Otherwise only the response to this call's own write was lost.
                        throw inUse(name);
                    }
                });
        return open(request, Objects.requireNonNull(stored.tenants().get(name)));
    }

    /// Chooses the group of a new tenant.
    private static String place(
            CreateTenantRequest request, DocumentDraft documents, Map<String, GroupState> states) {
        String wanted = request.getGroup();
        for (Map.Entry<String, GroupState> group : states.entrySet()) {
            if (hasData(group.getValue())) {
                if (request.getKeepData() && (wanted.isEmpty() || wanted.equals(group.getKey()))) {
                    return group.getKey();
                }
                throw dataFound(request.getName(), group.getKey());
            }
        }
        if (!wanted.isEmpty()) {
            return wanted;
        }
        Map<String, Long> counts =
                documents.tenants().values().stream()
                        .collect(
                                Collectors.groupingBy(
                                        TenantDocument::getGroup, Collectors.counting()));
        return states.entrySet().stream()
                .filter(group -> group.getValue().getFeatureLevel() >= FeatureLevel.TENANTS)
                .min(
                        Comparator.comparingLong(group ->
                                BalancePlan.weight(
                                        group.getValue().getStoredBytes(),
                                        counts.getOrDefault(group.getKey(), 0L))))
                .map(Map.Entry::getKey)
                // The caller asks that group again, and reports why it cannot take the tenant.
                .orElse(documents.groupNames().getFirst());
    }

    /// Returns whether a group holds a former tenant's data in the keyspace that it was asked about.
    private static boolean hasData(GroupState group) {
        KeyspaceState left = group.getKeyspaces(0);
        return left.getUsed() && Keyspace.isResident(left.getResidence());
    }

    private static StatusRuntimeException dataFound(String name, String group) {
        return ClusterCatalog.refusal(
                Status.FAILED_PRECONDITION,
                "found data of a tenant %s in group %s; allowed another name, or --keep-data to take that data over in its group"
                        .formatted(ClusterCatalog.quote(name), group));
    }

    /// Completes the creation of a tenant that has a document, if its group has no record of it.
    private TenantStatus complete(
            CreateTenantRequest request, TenantDocument known, Set<String> groupNames)
            throws InterruptedException {
        String name = request.getName();
        if (known.getSince() == 0
                || known.getErasing()
                || !known.getMoveTo().isEmpty()
                || listing.show(name, known).getState() != TenantStatus.State.MISSING) {
            throw inUse(name);
        }
        Map<String, GroupState> states =
                catalog.survey(groupNames, _ -> List.of(StandaloneManifest.keyspace(name)));
        for (Map.Entry<String, GroupState> group : states.entrySet()) {
            if (hasData(group.getValue()) && !group.getKey().equals(known.getGroup())) {
                return relocate(request, known, group.getKey(), group.getValue());
            }
        }
        TenantStatus status = open(request, known);
        DocumentDraft wanted = catalog.read().draft();
        wanted.tenants().put(name, TenantSettings.apply(known, request.getSettings(), List.of()));
        if (!known.equals(ClusterCatalog.validated(wanted).tenants().get(name))
                || !(request.getGroup().isEmpty() || request.getGroup().equals(known.getGroup()))) {
            throw inUse(name);
        }
        return status;
    }

    /// Points a document to the group that has the tenant's data. They differ if a restore has taken
    /// the catalog from before a move, and the tenant from after it, or the other way round.
    private TenantStatus relocate(
            CreateTenantRequest request, TenantDocument known, String group, GroupState state)
            throws InterruptedException {
        String name = request.getName();
        if (!request.getKeepData()) {
            throw dataFound(name, group);
        }
        long highest = Keyspace.highestEpoch(state.getKeyspaces(0).getResidence());
        long epoch = nextEpoch(known, highest);
        TenantDocument moved =
                known.toBuilder().setGroup(group).setRoutingEpoch(epoch).setSince(epoch).build();
        var _ =
                catalog.store((draft, _) -> {
                    if (!draft.tenants().replace(name, known, moved)
                            && !moved.equals(draft.tenants().get(name))) {
                        throw inUse(name);
                    }
                });
        return open(request, moved);
    }

    private TenantStatus open(CreateTenantRequest request, TenantDocument document)
            throws InterruptedException {
        ResidenceStep.Builder create = ResidenceStep.newBuilder().setEpoch(document.getSince());
        create.getCreateBuilder().setKeepData(request.getKeepData());
        try {
            Residence residence;
            do {
                residence = step(request.getName(), document.getGroup(), create.build());
            } while (!Keyspace.isResident(residence));
        } catch (RefusalException e) {
            throw inUse(request.getName()).getStatus().withCause(e).asRuntimeException();
        }
        catalog.announce();
        return listing.show(request.getName(), document);
    }

    private Residence step(String name, String group, ResidenceStep step)
            throws InterruptedException {
        return groups.step(
                group, StandaloneManifest.keyspace(name), step, ClusterCatalog.CALL_TIMEOUT);
    }

    private static StatusRuntimeException inUse(String name) {
        return ClusterCatalog.refusal(
                Status.ALREADY_EXISTS,
                "found the name %s, which a tenant has; allowed a name that is not in use"
                        .formatted(ClusterCatalog.quote(name)));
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
                                    before, request.getSettings(), request.getResetList());
                    if (!TenantSettings.isActive(after)) {
                        requireDispensable(name, caller);
                    }
                    draft.tenants().put(name, after);
                });
        return listing.show(name, Objects.requireNonNull(changed.tenants().get(name)));
    }

    static void requireNotErasing(String name, TenantDocument document) {
        if (document.getErasing()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "found the tenant %s, which is being erased; allowed only `lattice tenant erase`"
                            .formatted(name));
        }
    }

    /// Administrators are clients of a tenant too, so they could not take such a change back.
    private void requireDispensable(String name, String caller) {
        if (name.equals(defaultTenant) || name.equals(caller)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "found the tenant %s, through which administrators reach the cluster; allowed another tenant"
                            .formatted(name));
        }
    }

    /// Erases a suspended tenant, or works on that for a few seconds.
    public EraseTenantResponse erase(String name, String caller) throws InterruptedException {
        requireDispensable(name, caller);
        TenantDocument document = beginErasing(name);
        ErasureBackup backup =
                new ErasureBackup(catalog, groups, erasures, name, document.getGroup());
        EraseTenantResponse.Builder response =
                EraseTenantResponse.newBuilder().setBackupWarning(backup.end());
        ResidenceStep.Builder erase =
                ResidenceStep.newBuilder().setEpoch(document.getRoutingEpoch());
        erase.getEraseBuilder().setServed(true);
        Deadline end = Blocking.deadline(ERASE_TIME);
        while (step(name, document.getGroup(), erase.build()).getLeftovers()) {
            if (end.isExpired()) {
                return response.build();
            }
        }
        erase.getEraseBuilder().setServed(false);
        List<String> unchecked = eraseCopies(name, erase.build());
        var _ = catalog.change((draft, _) -> draft.tenants().remove(name, document));
        return response.setDone(true).addAllUncheckedGroups(unchecked).build();
    }

    /// Marks the document, so that nobody resumes or moves a tenant that is partly erased.
    private TenantDocument beginErasing(String name) throws InterruptedException {
        TenantDocument seen = ClusterCatalog.tenant(catalog.read().draft(), name);
        if (seen.getErasing()) {
            return seen;
        }
        requireUnused(name, seen);
        GroupState state =
                catalog.require(
                        seen.getGroup(),
                        List.of(StandaloneManifest.keyspace(name)),
                        ErasureBackup.ALLOWED);
        GroupHandlers.requireUpgraded(seen.getGroup(), state.getFeatureLevel());
        long highest = Keyspace.highestEpoch(state.getKeyspaces(0).getResidence());
        ManifestDocuments changed =
                catalog.change((draft, _) -> {
                    TenantDocument document = ClusterCatalog.tenant(draft, name);
                    if (!document.getErasing()) {
                        requireUnused(name, document);
                        draft.tenants()
                                .put(
                                        name,
                                        document.toBuilder()
                                                .setErasing(true)
                                                .setRoutingEpoch(nextEpoch(document, highest))
                                                .build());
                    }
                });
        return Objects.requireNonNull(changed.tenants().get(name));
    }

    /// Returns an epoch above those of a document and above another one.
    static long nextEpoch(TenantDocument document, long other) {
        return Math.max(Math.max(document.getRoutingEpoch(), document.getMoveEpoch()), other) + 1;
    }

    private static void requireUnused(String name, TenantDocument document) {
        if (TenantSettings.isActive(document)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "found the tenant %s in use; allowed a tenant that `lattice tenant suspend` has suspended"
                            .formatted(name));
        }
        if (!document.getMoveTo().isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "found the tenant %s moving to %s; allowed a tenant whose move has ended or was cancelled"
                            .formatted(name, document.getMoveTo()));
        }
    }

    /// Starts to erase the copies that failed moves have left. The groups' leaders erase the rest.
    /// Returns the groups that have not responded.
    private List<String> eraseCopies(String name, ResidenceStep erase) throws InterruptedException {
        SortedSet<String> all = catalog.read().draft().groupNames();
        Map<String, GroupState> states =
                catalog.survey(all, _ -> List.of(StandaloneManifest.keyspace(name)));
        for (Map.Entry<String, GroupState> group : states.entrySet()) {
            Residence residence = group.getValue().getKeyspaces(0).getResidence();
            if (residence.getState() == Residence.State.INCOMING) {
                var _ = step(name, group.getKey(), erase);
            }
        }
        return all.stream().filter(group -> !states.containsKey(group)).toList();
    }
}
