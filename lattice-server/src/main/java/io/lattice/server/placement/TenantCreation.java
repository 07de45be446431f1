package io.lattice.server.placement;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Gives a tenant its residence: an empty one, one that is being restored, or one with data that a
/// group holds already. The document is written first, so an interrupted operation leaves a tenant
/// that serves nobody, and the same call completes it.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class TenantCreation {
    private static final String OPERATION = "Creating or restoring a tenant";

    private final ClusterCatalog catalog;
    private final GroupCalls groups;
    private final TenantListing listing;
    private final SavedTenants savedTenants;

    public TenantCreation(ClusterCatalog catalog, GroupCalls groups, SavedTenants savedTenants) {
        this.savedTenants = savedTenants;
        this.catalog = catalog;
        this.groups = groups;
        this.listing = new TenantListing(catalog);
    }

    /// Creates a tenant, or completes its creation. A request for what exists already changes nothing.
    public TenantStatus create(CreateTenantRequest given) throws InterruptedException {
        CreateTenantRequest request =
                given.getRequestId().isEmpty()
                        ? given.toBuilder().setRequestId(UUID.randomUUID().toString()).build()
                        : given;
        String name = request.getName();
        CatalogStore.Version read = catalog.read();
        DocumentDraft documents = read.draft();
        if (!request.getGroup().isEmpty()) {
            ClusterCatalog.requireGroup(documents, request.getGroup());
        }
        TenantDocument known = documents.tenants().get(name);
        TenantDocument document =
                known == null
                        ? add(request, read)
                        : known.getId().equals(id(request, known.getSince()))
                                ? known
                                : complete(request, known, read);
        if (document == null) {
            // An interrupted creation may not have told the nodes.
            catalog.announce();
            return listing.show(name).toBuilder().setExisted(true).build();
        }
        settle(
                name,
                document,
                ResidenceStep.Create.newBuilder().setKeepData(request.getKeepData()));
        return listing.show(name, document);
    }

    /// Returns the id of the tenant that a request creates, by which its repetition is recognised.
    private static String id(CreateTenantRequest request, long since) {
        return UUID.nameUUIDFromBytes(
                        "%s/%d/%s"
                                .formatted(request.getName(), since, request.getRequestId())
                                .getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /// Writes the document of a name that has none.
    private TenantDocument add(CreateTenantRequest request, CatalogStore.Version read)
            throws InterruptedException {
        String name = request.getName();
        DocumentDraft documents = read.draft();
        TenantDocument settings =
                TenantSettings.apply(
                        TenantDocument.getDefaultInstance(), request.getSettings(), List.of());
        List<Integer> keyspace = List.of(StandaloneManifest.keyspace(name));
        Map<String, GroupState> states =
                new TreeMap<>(catalog.survey(documents.groupNames(), _ -> keyspace));
        String wanted =
                request.getGroup().isEmpty() ? lightest(documents, states) : request.getGroup();
        if (!states.containsKey(wanted)) {
            states.put(wanted, groups.describe(wanted, keyspace, ClusterCatalog.CALL_TIMEOUT));
        }
        NameSurvey found = NameSurvey.of(name, states, 0);
        List<TenantCopy> copies = found.copies();
        requireCertainCopy(request, read, found, copies);
        if (!copies.isEmpty()) {
            ClusterCatalog.requireUsableName(read, name);
            if (!request.getKeepData()) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "data of an earlier tenant %s still exists %s. Choose another name, pass --keep-data to give that data to the new tenant, or delete it first with `lattice tenant erase %s`."
                                .formatted(
                                        ClusterCatalog.quote(name),
                                        NameSurvey.describe(copies),
                                        name));
            }
        }
        String group = copies.isEmpty() ? wanted : chosen(request, copies).getGroup();
        GroupHandlers.requireUpgraded(
                group, Objects.requireNonNull(states.get(group)).getFeatureLevel());
        // Data with an id shows that the silent groups knew ids too. Without a new id, the call
        // could not be repeated until they respond.
        Set<String> excused =
                copies.stream().allMatch(copy -> copy.getTenantId().isEmpty())
                        ? Set.of()
                        : Set.copyOf(found.silentGroups(read));
        boolean identified = catalog.obstacleToIdentities(read, excused) == null;
        catalog.endMove(found, group);
        Set<TenantDocument> proposed = new HashSet<>();
        ManifestDocuments stored =
                catalog.store((draft, seen) -> {
                    TenantDocument other = draft.tenants().get(name);
                    if (other == null) {
                        // The revision exceeds the epochs of all earlier tenants of this name, also
                        // in groups that have not responded.
                        long epoch = Math.max(seen.revision(), found.highestEpoch()) + 1;
                        TenantDocument document =
                                placed(settings, group, epoch)
                                        .setId(identified ? id(request, epoch) : "")
                                        .build();
                        draft.tenants().put(name, document);
                        proposed.add(document);
                    } else if (!proposed.contains(other)
                            && !other.getId().equals(id(request, other.getSince()))) {
                        // Otherwise only the response to this call's own write was lost.
                        throw inUse(name);
                    }
                });
        return Objects.requireNonNull(stored.tenants().get(name));
    }

    /// Returns the group that stores least. If none can take a tenant, it returns the first.
    static String lightest(DocumentDraft documents, Map<String, GroupState> states) {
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
                .orElse(documents.groupNames().getFirst());
    }

    /// Checks that the data that a request is to keep cannot be in a silent group. The tenant would otherwise begin empty or
    /// with an older copy, and its data would count as stale from then on.
    private static void requireCertainCopy(
            CreateTenantRequest request,
            CatalogStore.Version read,
            NameSurvey found,
            List<TenantCopy> copies) {
        List<String> silent = found.silentGroups(read);
        if (request.getKeepData()
                && !silent.isEmpty()
                && copies.stream().noneMatch(copy -> copy.getGroup().equals(request.getGroup()))) {
            // The client repeats such a call for a few seconds, which outlasts an election.
            throw ClusterCatalog.refusal(
                    Status.UNAVAILABLE,
                    "cannot use --keep-data: group %s does not respond, and may have the data of %s. Try again when all groups respond, or pass --group with a responding group that has the data."
                            .formatted(
                                    String.join(", ", silent),
                                    ClusterCatalog.quote(request.getName())));
        }
    }

    /// Returns the copy in the group that a request names, or else the only one.
    private static TenantCopy chosen(CreateTenantRequest request, List<TenantCopy> copies) {
        List<TenantCopy> named =
                copies.stream()
                        .filter(copy ->
                                request.getGroup().isEmpty()
                                        || request.getGroup().equals(copy.getGroup()))
                        .toList();
        if (named.size() != 1) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot tell which data to keep: tenant %s has data %s. Pass --keep-data with --group, and name a group that has the data."
                            .formatted(
                                    ClusterCatalog.quote(request.getName()),
                                    NameSurvey.describe(copies)));
        }
        return named.getFirst();
    }

    /// Prepares the document of a tenant that its group lacks, or that is to serve another copy.
    /// Returns null if the tenant is intact, and is the one that the request asks for.
    private @Nullable TenantDocument complete(
            CreateTenantRequest request, TenantDocument known, CatalogStore.Version read)
            throws InterruptedException {
        String name = request.getName();
        if (!known.getMoveTo().isEmpty()) {
            throw inUse(name);
        }
        Whereabouts where =
                catalog.locate(known, catalog.survey(read, name, known.getGroup(), OPERATION));
        if (known.getErasing() && where.foreign().isEmpty()) {
            throw inUse(name);
        }
        if (!where.isInPlace()) {
            requireCertainCopy(request, read, where.found(), where.copies());
        }
        if (request.getKeepData() && !where.copies().isEmpty()) {
            return takeOver(request, known, read, where);
        }
        if (where.isInPlace()) {
            if (known.getIdentities().getCertificatesCount() > 0
                    && request.getSettings().getIdentities().getCertificatesCount() == 0) {
                // The caller may be about to give the name to another customer.
                throw inUse(name);
            }
            requireSame(request, known, read);
            return null;
        }
        if (!where.copies().isEmpty()) {
            throw where.refusal();
        }
        requireSame(request, known, read);
        if (!request.getEmpty()) {
            requireNothingSaved(name, known);
        }
        long highest = where.found().highestEpoch();
        if (known.getSince() > highest) {
            return known;
        }
        TenantDocument.Builder next =
                placed(known, known.getGroup(), TenantLifecycle.nextEpoch(known, highest));
        if (known.getId().isEmpty() && catalog.hasIdentities(read)) {
            // A file may have given an erased tenant's name to somebody else.
            next.setId(id(request, next.getSince()));
        }
        return replace(name, known, next.build());
    }

    /// Checks that no restore is due. A client's first write to the empty tenant would prevent it.
    private void requireNothingSaved(String name, TenantDocument known) {
        String backup;
        try {
            if (!savedTenants.hasData(name, known.getId())) {
                return;
            }
            backup = "still has it";
        } catch (IOException e) {
            backup = "cannot be read (%s)".formatted(e.getMessage());
        }
        throw ClusterCatalog.refusal(
                Status.FAILED_PRECONDITION,
                "nothing was changed: the data of tenant %1$s is missing from its group, and the backup %2$s. Restore the tenant as `lattice tenant show %1$s` advises, or pass --empty to start it without data."
                        .formatted(name, backup));
    }

    /// Checks that a request asks for nothing but the tenant that exists.
    private static void requireSame(
            CreateTenantRequest request, TenantDocument known, CatalogStore.Version read) {
        String name = request.getName();
        DocumentDraft wanted = read.draft();
        wanted.tenants().put(name, TenantSettings.apply(known, request.getSettings(), List.of()));
        if (!known.equals(ClusterCatalog.validated(wanted).tenants().get(name))
                || !(request.getGroup().isEmpty() || request.getGroup().equals(known.getGroup()))) {
            throw inUse(name);
        }
    }

    /// Points a document to a copy. Data that changes its owner gets a new id, so that no earlier
    /// document or backup of either owner matches it.
    private TenantDocument takeOver(
            CreateTenantRequest request,
            TenantDocument known,
            CatalogStore.Version read,
            Whereabouts where)
            throws InterruptedException {
        String name = request.getName();
        if (where.isInPlace()
                && (request.getGroup().isEmpty() || request.getGroup().equals(known.getGroup()))) {
            requireSame(request, known, read);
            return known;
        }
        TenantCopy newest = where.newest();
        TenantCopy copy =
                newest != null && request.getGroup().isEmpty()
                        ? newest
                        : chosen(request, where.copies());
        TenantDocument.Builder next =
                placed(
                                TenantSettings.apply(known, request.getSettings(), List.of()),
                                copy.getGroup(),
                                TenantLifecycle.nextEpoch(known, where.found().highestEpoch()))
                        .clearErasing();
        if (!where.owns(copy)) {
            catalog.requireIdentities(read);
            next.setId(id(request, next.getSince()));
        }
        catalog.endMove(where.found(), copy.getGroup());
        if (where.found().residence(copy.getGroup()).getState() == Residence.State.INCOMING) {
            var _ =
                    catalog.step(
                            name,
                            copy.getGroup(),
                            ResidenceStep.newBuilder()
                                    .setEpoch(copy.getSince())
                                    .setOpen(ResidenceStep.Open.getDefaultInstance())
                                    .build());
        }
        return replace(name, known, next.build());
    }

    /// Returns whether a tenant's group has nothing under its name, so that an import has to begin
    /// with [#beginImport].
    ///
    /// @throws StatusRuntimeException if data that the tenant does not serve is in the way
    public boolean isMissing(Tenant tenant) throws InterruptedException {
        Residence residence =
                groups.describe(
                                tenant.group(),
                                List.of(tenant.keyspace()),
                                ClusterCatalog.CALL_TIMEOUT)
                        .getKeyspaces(0)
                        .getResidence();
        return !tenant.route().leadsTo(residence) && vacancy(catalog.read(), tenant.name()) != null;
    }

    /// Begins an import into a missing tenant, which so never serves an empty keyspace.
    public void beginImport(String name, ImportStep.Arrive arrive) throws InterruptedException {
        CatalogStore.Version read = catalog.read();
        NameSurvey found = vacancy(read, name);
        if (found == null) {
            return;
        }
        TenantDocument document = ClusterCatalog.tenant(read.draft(), name);
        if (document.getSince() <= found.highestEpoch()) {
            document =
                    replace(
                            name,
                            document,
                            placed(
                                            document,
                                            document.getGroup(),
                                            TenantLifecycle.nextEpoch(
                                                    document, found.highestEpoch()))
                                    .build());
        }
        settle(name, document, ResidenceStep.Create.newBuilder().setArrive(arrive));
    }

    /// Returns what the groups know of a missing tenant, or null if it is not missing.
    private @Nullable NameSurvey vacancy(CatalogStore.Version read, String name)
            throws InterruptedException {
        TenantDocument document = ClusterCatalog.tenant(read.draft(), name);
        TenantLifecycle.requireNotErasing(name, document);
        Whereabouts where =
                catalog.locate(
                        document, catalog.survey(read, name, document.getGroup(), OPERATION));
        if (where.isInPlace() || !document.getMoveTo().isEmpty()) {
            return null;
        }
        if (where.copyIn(document.getGroup()) != null || where.later() != null) {
            throw where.refusal();
        }
        return where.found();
    }

    /// Returns a document whose tenant comes to a group at an epoch.
    static TenantDocument.Builder placed(TenantDocument document, String group, long epoch) {
        return document.toBuilder().setGroup(group).setRoutingEpoch(epoch).setSince(epoch);
    }

    private TenantDocument replace(String name, TenantDocument known, TenantDocument next)
            throws InterruptedException {
        ManifestDocuments stored =
                catalog.store((draft, _) -> {
                    if (!draft.tenants().replace(name, known, next)
                            && !next.equals(draft.tenants().get(name))) {
                        throw ClusterCatalog.changedMeanwhile(name);
                    }
                });
        return Objects.requireNonNull(stored.tenants().get(name));
    }

    /// Records the stay that a document describes in its group.
    private void settle(String name, TenantDocument document, ResidenceStep.Create.Builder create)
            throws InterruptedException {
        ResidenceStep step =
                ResidenceStep.newBuilder()
                        .setEpoch(document.getSince())
                        .setTenantId(document.getId())
                        .setCreate(create)
                        .build();
        Residence residence;
        do {
            residence = catalog.step(name, document.getGroup(), step);
        } while (!Keyspace.isResident(residence));
        catalog.announce();
    }

    private static StatusRuntimeException inUse(String name) {
        return ClusterCatalog.refusal(
                Status.ALREADY_EXISTS,
                "tenant %s already exists. Choose another name, or change the existing tenant with `lattice tenant set` or `lattice tenant move`."
                        .formatted(ClusterCatalog.quote(name)));
    }
}
