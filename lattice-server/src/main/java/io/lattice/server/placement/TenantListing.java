package io.lattice.server.placement;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.admin.TenantCopies;
import io.lattice.proto.admin.TenantProblem;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Describes tenants by their documents and by what their groups have of them. The methods block,
/// and throw [StatusRuntimeException].
public final class TenantListing {
    private final ClusterCatalog catalog;

    public TenantListing(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /// All tenants, and the groups that have responded.
    record Survey(
            List<TenantStatus> tenants, Map<String, GroupState> groups, Set<String> allGroups) {}

    /// Describes all tenants, sorted by name.
    public List<TenantStatus> list() throws InterruptedException {
        return survey().tenants();
    }

    Survey survey() throws InterruptedException {
        DocumentDraft documents = catalog.read().draft();
        List<String> names = List.copyOf(documents.tenants().keySet());
        List<Integer> keyspaces = names.stream().map(StandaloneManifest::keyspace).toList();
        Map<String, GroupState> groups = catalog.survey(documents.groupNames(), _ -> keyspaces);
        List<TenantStatus> tenants = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            tenants.add(
                    status(
                                    ClusterCatalog.tenant(documents, names.get(i)),
                                    NameSurvey.of(names.get(i), groups, i))
                            .build());
        }
        return new Survey(tenants, groups, documents.groupNames());
    }

    /// Returns the problems of a manifest's tenants. It does not need the catalog's group.
    ///
    /// @param asked the groups that are known to respond
    public List<TenantProblem> problems(Manifest manifest, Set<String> asked)
            throws InterruptedException {
        List<String> names = manifest.tenants().keySet().stream().sorted().toList();
        List<Integer> keyspaces = names.stream().map(StandaloneManifest::keyspace).toList();
        Map<String, GroupState> groups = catalog.survey(asked, _ -> keyspaces);
        List<TenantProblem> problems = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            Manifest.Tenant tenant = Objects.requireNonNull(manifest.tenants().get(names.get(i)));
            Whereabouts where =
                    catalog.locate(
                            tenant.group(),
                            Route.of(tenant),
                            NameSurvey.of(names.get(i), groups, i));
            TenantProblem problem = where.problemOrDelay();
            if (problem == null || !tenant.stay().moveTo().isEmpty()) {
                continue;
            }
            String erasure =
                    tenant.service().active() || !where.copies().isEmpty()
                            ? ""
                            : " If you were erasing it, run `lattice tenant erase %s` to finish."
                                    .formatted(names.get(i));
            problems.add(problem.toBuilder().setAdvice(problem.getAdvice() + erasure).build());
        }
        return problems;
    }

    /// Lists the data under a name, which need not have a document.
    public TenantCopies copies(String name) throws InterruptedException {
        CatalogStore.Version read = catalog.read();
        ClusterCatalog.requireUsableName(read, name);
        TenantDocument document = read.draft().tenants().get(name);
        NameSurvey found = catalog.survey(read, name);
        TenantCopies.Builder copies =
                TenantCopies.newBuilder().addAllCheckedGroups(found.groups().keySet());
        return (document == null
                        ? copies.addAllCopies(found.copies())
                                .setUnknown(found.copies().isEmpty() && !found.wasUsed())
                        : copies.setDocument(document)
                                .addAllCopies(catalog.locate(document, found).copies()))
                .build();
    }

    /// Describes one tenant, with the progress of its move.
    public TenantStatus show(String name) throws InterruptedException {
        CatalogStore.Version read = catalog.read();
        TenantDocument document = ClusterCatalog.tenant(read.draft(), name);
        return document.getMoveTo().isEmpty()
                ? status(document, catalog.survey(read, name)).build()
                : show(name, document);
    }

    /// Does the same, but asks only the groups that the document names.
    TenantStatus show(String name, TenantDocument document) throws InterruptedException {
        String target = document.getMoveTo();
        Map<String, GroupState> groups =
                catalog.survey(
                        target.isEmpty()
                                ? List.of(document.getGroup())
                                : List.of(document.getGroup(), target),
                        _ -> List.of(StandaloneManifest.keyspace(name)));

        GroupState copy = groups.get(target);
        TenantStatus.Builder status = status(document, NameSurvey.of(name, groups, 0));
        if (copy != null
                && copy.getKeyspaces(0).getResidence().getSince() == document.getMoveEpoch()) {
            status.setCopiedBytes(copy.getKeyspaces(0).getStoredBytes());
        }
        return status.build();
    }

    private TenantStatus.Builder status(TenantDocument document, NameSurvey found) {
        Whereabouts where = catalog.locate(document, found);
        TenantStatus.Builder status =
                TenantStatus.newBuilder()
                        .setName(found.name())
                        .setDocument(document)
                        .addAllCopies(where.copies());
        KeyspaceState state = found.groups().get(document.getGroup());
        if (state == null) {
            return status;
        }
        TenantProblem problem = where.problem();
        if (problem != null
                && document.getMoveTo().isEmpty()
                && !(document.getErasing() && where.foreign().isEmpty())) {
            status.setProblem(problem);
        }
        return status.setState(state(document, where))
                .setRevision(state.getRevision())
                .setStoredBytes(state.getStoredBytes())
                .setLeases(state.getLeases());
    }

    private static TenantStatus.State state(TenantDocument document, Whereabouts where) {
        Residence residence = where.found().residence(document.getGroup());
        if (document.getErasing() && where.foreign().isEmpty()) {
            return TenantStatus.State.ERASING;
        }
        if (!document.getMoveTo().isEmpty()) {
            return TenantStatus.State.MOVING;
        }
        if (!where.isInPlace()) {
            return TenantStatus.State.MISSING;
        }
        if (!where.route().leadsTo(residence)) {
            // The group's leader adopts a restored keyspace shortly after its start.
            return TenantStatus.State.RESTORING;
        }
        if (!TenantSettings.isActive(document)) {
            return TenantStatus.State.SUSPENDED;
        }
        if (residence.getClosed()) {
            return TenantStatus.State.CANCELLED;
        }
        if (residence.hasAdoption() && residence.getState() == Residence.State.ARRIVING) {
            return TenantStatus.State.FOLLOWING;
        }
        return residence.getState() == Residence.State.ARRIVING
                ? TenantStatus.State.RESTORING
                : TenantStatus.State.SERVING;
    }
}
