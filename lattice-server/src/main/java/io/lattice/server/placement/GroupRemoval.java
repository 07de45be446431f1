package io.lattice.server.placement;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.RemoveGroupRequest;
import io.lattice.proto.admin.RemoveGroupResponse;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NameRecord;
import io.lattice.proto.peer.NodeState;
import io.lattice.statemachine.keyspace.Keyspace;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Removes a group from the catalog. The tenants of a lost group keep their documents and are placed
/// in another group at a new epoch. That group has no record of them, so they serve nobody until they
/// are restored. The nodes close the group when they see the change, and keep its files.
record GroupRemoval(ClusterCatalog catalog, GroupCalls groups, RemoveGroupRequest request) {
    private static final int NAMED_TENANTS_MAX = 10;

    RemoveGroupResponse run() throws InterruptedException {
        String name = request.getName();
        CatalogStore.Version read = catalog.read();
        DocumentDraft documents = read.draft();
        SortedSet<String> names = documents.groupNames();
        // The first group's log gives the cluster its life.
        if (name.equals(
                names.contains(StandaloneManifest.GROUP)
                        ? StandaloneManifest.GROUP
                        : names.getFirst())) {
            throw refusal(
                    "cannot remove group %s: the cluster's first group can never be removed"
                            .formatted(name));
        }
        if (!names.contains(name) && catalog.former().wasRemoved(NameRecord.Kind.GROUP, name)) {
            return RemoveGroupResponse.getDefaultInstance();
        }
        ClusterCatalog.requireGroup(documents, name);
        TenantListing.Survey survey = new TenantListing(catalog).survey();
        requireDispensable(survey, read.manifest());
        String obstacle = catalog.obstacleToIdentities(read, Set.of(name));
        if (obstacle != null) {
            throw ClusterCatalog.notUpgraded(obstacle);
        }
        RemoveGroupResponse.Builder response = RemoveGroupResponse.newBuilder();
        for (TenantStatus tenant : survey.tenants()) {
            if (losesData(tenant)) {
                response.addLostTenants(tenant.getName());
                TenantDocument document = tenant.getDocument();
                tenant.getCopiesList().stream()
                        .filter(copy ->
                                copy.getTenantId().equals(document.getId())
                                        && copy.getSince() > document.getSince())
                        .forEach(
                                copy -> response.putMovedCopies(tenant.getName(), copy.getGroup()));
            }
        }
        if (response.getLostTenantsCount() > 0) {
            response.setTo(target(documents, survey));
        }
        if (!request.getDryRun()) {
            for (TenantStatus tenant : survey.tenants()) {
                if (tenant.getDocument().getMoveTo().equals(name)
                        && !response.getLostTenantsList().contains(tenant.getName())) {
                    var _ = new MoveRequests(catalog, groups).cancel(tenant.getName());
                }
            }
            var _ = catalog.change((draft, seen) -> remove(draft, seen, response.build()));
        }
        return response.build();
    }

    private void requireDispensable(TenantListing.Survey survey, Manifest manifest)
            throws InterruptedException {
        String name = request.getName();
        List<String> tenants =
                survey.tenants().stream()
                        .filter(tenant ->
                                needsGroup(tenant.getDocument())
                                        || tenant.getCopiesList().stream()
                                                .anyMatch(copy -> copy.getGroup().equals(name)))
                        .map(TenantStatus::getName)
                        .toList();
        if (tenants.isEmpty()) {
            return;
        }
        String held =
                "%d tenant(s) in group %s (%s)"
                        .formatted(
                                tenants.size(),
                                name,
                                String.join(
                                        ", ",
                                        tenants.subList(
                                                0, Math.min(tenants.size(), NAMED_TENANTS_MAX))));
        if (survey.groups().containsKey(name)) {
            throw refusal(
                    "cannot remove the group: there is still data of %s, and the group has a majority. Move the tenants away with `lattice tenant move`, and erase any stale copy that `lattice tenant list` shows in this group."
                            .formatted(held));
        }
        // The probes outlast an election. This node makes one too.
        List<String> reaching =
                groups
                        .greetAnyLife(
                                manifest.nodes().values(),
                                GreetRequest.newBuilder().setProbedGroup(name).build(),
                                ClusterCatalog.CALL_TIMEOUT)
                        .values()
                        .stream()
                        .filter(node -> node.getReachesGroup() && !groups.isStranger(node))
                        .map(NodeState::getNodeId)
                        .sorted()
                        .toList();
        if (!reaching.isEmpty()) {
            throw refusal(
                    "cannot remove the group: there is still data of %s, and the group is not lost. It has a majority and responds to %s. Check the network between this node and the group."
                            .formatted(held, String.join(", ", reaching)));
        }
        if (!request.getLost()) {
            throw refusal(
                    "cannot remove the group: there is still data of %s, and the group does not respond. Bring it back and move the tenants away, or pass --lost to give up their data."
                            .formatted(held));
        }
    }

    private boolean needsGroup(TenantDocument document) {
        return document.getGroup().equals(request.getName())
                || document.getMoveTo().equals(request.getName());
    }

    /// Returns whether a tenant is in the group, or was released to it by a move.
    private boolean losesData(TenantStatus tenant) throws InterruptedException {
        TenantDocument document = tenant.getDocument();
        if (!document.getMoveTo().equals(request.getName())) {
            return needsGroup(document);
        }
        GroupState source =
                catalog.require(
                        document.getGroup(),
                        List.of(StandaloneManifest.keyspace(tenant.getName())),
                        "The move of tenant %s must be cancelled first, which"
                                .formatted(tenant.getName()));
        return !Keyspace.isResident(source.getKeyspaces(0).getResidence());
    }

    private String target(DocumentDraft documents, TenantListing.Survey survey) {
        String target =
                request.getTo().isEmpty()
                        ? TenantCreation.lightest(documents, survey.groups())
                        : request.getTo();
        if (!survey.groups().containsKey(target)) {
            throw refusal(
                    "cannot place the lost tenants in group %s: it does not exist or does not respond. Pass one of the responding groups with --to: %s."
                            .formatted(
                                    ClusterCatalog.quote(target),
                                    String.join(", ", new TreeSet<>(survey.groups().keySet()))));
        }
        return target;
    }

    private void remove(DocumentDraft draft, CatalogStore.Version seen, RemoveGroupResponse plan) {
        GroupDocument removed = draft.groups().remove(request.getName());
        if (removed == null) {
            return;
        }
        Set<String> lost = Set.copyOf(plan.getLostTenantsList());
        draft.tenants()
                .replaceAll((name, document) -> {
                    if (!needsGroup(document)) {
                        return document;
                    }
                    if (!lost.contains(name)) {
                        throw ClusterCatalog.changedMeanwhile(name);
                    }
                    return TenantCreation.placed(
                                    document,
                                    plan.getTo(),
                                    TenantLifecycle.nextEpoch(document, seen.revision()))
                            .clearMoveTo()
                            .build();
                });
        for (Replica node : removed.getReplicasList()) {
            NodeChanges.keepRegistered(draft, seen.manifest(), node);
            draft.nodes()
                    .computeIfPresent(
                            node.getNodeId(),
                            (_, document) ->
                                    document.toBuilder()
                                            .setRemovedGroup(request.getName())
                                            .build());
        }
    }

    private static StatusRuntimeException refusal(String text) {
        return ClusterCatalog.refusal(Status.FAILED_PRECONDITION, text);
    }
}
