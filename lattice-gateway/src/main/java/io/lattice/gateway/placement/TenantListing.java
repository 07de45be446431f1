package io.lattice.gateway.placement;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
        Map<String, List<Integer>> keyspaces = new HashMap<>();
        documents.groupNames().forEach(group -> keyspaces.put(group, new ArrayList<>()));
        documents
                .tenants()
                .forEach((name, document) ->
                        Objects.requireNonNull(keyspaces.get(document.getGroup()))
                                .add(StandaloneManifest.keyspace(name)));
        Map<String, GroupState> groups =
                catalog.survey(
                        keyspaces.keySet(), group -> keyspaces.getOrDefault(group, List.of()));
        Map<String, Iterator<KeyspaceState>> states = new HashMap<>();
        groups.forEach((name, group) -> states.put(name, group.getKeyspacesList().iterator()));
        List<TenantStatus> tenants = new ArrayList<>();
        documents
                .tenants()
                .forEach((name, document) -> {
                    Iterator<KeyspaceState> next = states.get(document.getGroup());
                    tenants.add(status(name, document, next == null ? null : next.next()).build());
                });
        return new Survey(tenants, groups, documents.groupNames());
    }

    /// Describes one tenant, with the progress of its move.
    public TenantStatus show(String name) throws InterruptedException {
        return show(name, ClusterCatalog.tenant(catalog.read().draft(), name));
    }

    TenantStatus show(String name, TenantDocument document) throws InterruptedException {
        String target = document.getMoveTo();
        Map<String, GroupState> groups =
                catalog.survey(
                        target.isEmpty()
                                ? List.of(document.getGroup())
                                : List.of(document.getGroup(), target),
                        _ -> List.of(StandaloneManifest.keyspace(name)));
        GroupState own = groups.get(document.getGroup());
        GroupState copy = groups.get(target);
        TenantStatus.Builder status =
                status(name, document, own == null ? null : own.getKeyspaces(0));
        if (copy != null
                && copy.getKeyspaces(0).getResidence().getSince() == document.getMoveEpoch()) {
            status.setCopiedBytes(copy.getKeyspaces(0).getStoredBytes());
        }
        return status.build();
    }

    private static TenantStatus.Builder status(
            String name, TenantDocument document, @Nullable KeyspaceState state) {
        TenantStatus.Builder status = TenantStatus.newBuilder().setName(name).setDocument(document);
        return state == null
                ? status
                : status.setState(state(document, state))
                        .setRevision(state.getRevision())
                        .setStoredBytes(state.getStoredBytes())
                        .setLeases(state.getLeases());
    }

    private static TenantStatus.State state(TenantDocument document, KeyspaceState state) {
        Residence residence = state.getResidence();
        if (document.getErasing()) {
            return TenantStatus.State.ERASING;
        }
        if (!document.getMoveTo().isEmpty()) {
            return TenantStatus.State.MOVING;
        }
        if (!isResident(document, residence)) {
            // The group's leader adopts a restored keyspace shortly after its start.
            boolean restored = state.getUsed() && residence.equals(Residence.getDefaultInstance());
            return restored ? TenantStatus.State.RESTORING : TenantStatus.State.MISSING;
        }
        if (!TenantSettings.isActive(document)) {
            return TenantStatus.State.SUSPENDED;
        }
        return residence.getState() == Residence.State.ARRIVING
                ? TenantStatus.State.RESTORING
                : TenantStatus.State.SERVING;
    }

    /// Returns whether a group's residence is that of the tenant that a document describes.
    static boolean isResident(TenantDocument document, Residence residence) {
        return Keyspace.isResident(residence) && residence.getSince() >= document.getSince();
    }
}
