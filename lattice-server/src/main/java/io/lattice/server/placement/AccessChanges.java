package io.lattice.server.placement;

import com.google.common.collect.Sets;
import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.DescribeAccessRequest;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Closes and opens the cluster, completes revocations, and describes who may use it. The methods block, and throw
/// [StatusRuntimeException]. Thread-safe.
public final class AccessChanges {
    private static final int ADMINISTRATORS_MAX = 100;

    private final ClusterCatalog catalog;
    private final GroupCalls groups;
    private final String defaultTenant;

    public AccessChanges(ClusterCatalog catalog, GroupCalls groups, String defaultTenant) {
        this.catalog = catalog;
        this.groups = groups;
        this.defaultTenant = defaultTenant;
    }

    /// Replaces the administrators. Those that are left out are revoked.
    public AccessStatus close(List<String> administrators, Admitted caller)
            throws InterruptedException {
        checkClosing(administrators, caller);
        catalog.requireIdentities(catalog.read());
        var _ =
                catalog.store((draft, _) ->
                        draft.setAccess(
                                draft.access().toBuilder()
                                        .clearAdministrators()
                                        .addAllAdministrators(new TreeSet<>(administrators))
                                        .build()));
        Set<String> unconfirmed = new RevocationFence(catalog).enforce(_ -> true);
        return status(caller).addAllUnconfirmedNodes(unconfirmed).build();
    }

    private static void checkClosing(List<String> administrators, Admitted caller) {
        if (administrators.isEmpty() || administrators.size() > ADMINISTRATORS_MAX) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "cannot close the cluster with %d administrators. Name 1 to %d with --admin."
                            .formatted(administrators.size(), ADMINISTRATORS_MAX));
        }
        if (caller.client().identities().isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot close the cluster: you are connected without a client certificate, so you would be locked out. Connect over TLS with the certificate of one of the administrators.");
        }
        if (!caller.client()
                .isIn(Sets.union(Set.copyOf(administrators), caller.rules().identities()))) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot close the cluster: the administrators %s do not include your own certificate, so you would lose your administrator rights. Add one of its identities %s with --admin."
                            .formatted(
                                    administrators.stream().map(ClusterCatalog::quote).toList(),
                                    new TreeSet<>(caller.client().identities())));
        }
    }

    /// Takes a closing back.
    public AccessStatus open(Admitted caller) throws InterruptedException {
        if (!caller.rules().defaultTenantOpen()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot open the cluster, because this node's configuration keeps it closed. First remove tenants.default_tenant_open = false from every node's configuration, and restart the nodes one at a time.");
        }
        var _ = catalog.store((draft, _) -> open(draft));
        Set<String> unconfirmed = catalog.announce();
        return status(caller).addAllUnconfirmedNodes(unconfirmed).build();
    }

    /// An identity that nothing lists any more is revoked, so the default tenant takes the administrators.
    private void open(DocumentDraft draft) {
        Set<String> unlisted = new TreeSet<>(draft.access().getAdministratorsList());
        draft.tenants()
                .values()
                .forEach(tenant ->
                        tenant.getIdentities().getCertificatesList().forEach(unlisted::remove));
        if (!unlisted.isEmpty()) {
            TenantDocument.Builder usual = ClusterCatalog.tenant(draft, defaultTenant).toBuilder();
            usual.getIdentitiesBuilder().addAllCertificates(unlisted);
            draft.tenants().put(defaultTenant, usual.build());
        }
        draft.setAccess(draft.access().toBuilder().clearAdministrators().build());
    }

    /// Makes a stored update hold on every node, if it may have revoked an identity.
    public void enforce(UpdateTenantRequest update) throws InterruptedException {
        if (changesIdentities(update)) {
            var _ = new RevocationFence(catalog).enforce(update.getName()::equals);
        }
    }

    /// Returns whether an update concerns a tenant's certificates or server names.
    public static boolean changesIdentities(UpdateTenantRequest update) {
        return update.getSettings().hasIdentities()
                || update.getRevokeCount() > 0
                || update.getAddIdentitiesCount() + update.getRemoveIdentitiesCount() > 0
                || update.getResetList().stream().anyMatch(path -> path.startsWith("identities"));
    }

    /// Makes one attempt to store the revocations that only nodes remember. It needs feature level 4.
    /// If configuration files define the tenants, that stays so.
    public void storeRemembered() throws InterruptedException {
        CatalogStore.Version seen = catalog.read();
        DocumentDraft remembered = seen.draft();
        DocumentDraft draft = seen.draft();
        Revocations.add(catalog.accessInForce(), remembered);
        Revocations.record(remembered, draft);
        if (!draft.equals(seen.draft()) && catalog.hasIdentities(seen)) {
            if (seen.hasConfiguredTenants()) {
                draft.tenants().clear();
            }
            var _ = seen.replaceBy(ClusterCatalog.validated(draft));
        }
    }

    /// Describes the access to the node that the caller has called.
    public AccessStatus describe(DescribeAccessRequest request, Admitted caller)
            throws InterruptedException {
        Set<String> unconfirmed = request.getConfirm() ? catalog.announce() : Set.of();
        AccessStatus.Builder status = status(caller).addAllUnconfirmedNodes(unconfirmed);
        if (request.getPlannedAdministratorsCount() > 0
                && status.getState() == AccessStatus.State.OPEN) {
            checkClosing(request.getPlannedAdministratorsList(), caller);
            status.setCutOff(
                    ClosingPreview.ofCluster(
                            groups,
                            catalog.read().manifest().nodes().values(),
                            request.getPlannedAdministratorsList()));
        }
        return status.build();
    }

    private AccessStatus.Builder status(Admitted caller) {
        AccessStatus.Builder status = AccessStatus.newBuilder();
        AccessRules access = catalog.accessInForce();
        if (caller.client().kind() == Client.Kind.INSECURE) {
            status.setState(AccessStatus.State.INSECURE);
        } else if (!caller.rules().isOpen(access)) {
            status.setState(AccessStatus.State.CLOSED);
        }
        return status.setDefaultTenant(defaultTenant)
                .addAllAdministrators(new TreeSet<>(access.administrators()))
                .addAllConfiguredAdministrators(new TreeSet<>(caller.rules().identities()))
                .addAllRevoked(new TreeSet<>(Sets.difference(access.revoked(), access.reserved())))
                .addAllReserved(new TreeSet<>(access.reserved()));
    }
}
