package io.lattice.server.catalog;

import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.DisputeCatalogReply;
import io.lattice.proto.peer.DisputeCatalogRequest;
import io.lattice.proto.peer.GroupsGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// Tells other nodes that this node keeps its copy against the first group's catalog, and records
/// what they tell it. Thread-safe.
record CatalogDisputes(String nodeId, CatalogManifest manifest, GroupClient groups) {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// Tells the nodes that may serve by a catalog that this node has refused it.
    void raise(CatalogCopy refused) throws IOException, InterruptedException {
        CatalogManifest.Held held = manifest.held();
        manifest.noteRival(nodeId, held.copy());
        Map<String, Manifest.Replica> nodes = new HashMap<>(held.manifest().nodes());
        CatalogManifest.firstGroup(refused)
                .members()
                .forEach(member -> nodes.put(member.nodeId(), member));
        nodes.remove(nodeId);
        DisputeCatalogRequest request =
                DisputeCatalogRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setCopy(held.copy())
                        .setDisputedLife(refused.getLife().getId())
                        .build();
        var _ =
                groups.callAll(
                        nodes.values(),
                        GroupsGrpc.getDisputeCatalogMethod(),
                        request,
                        CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT)));
    }

    /// Records the dispute of another node, if it is about this node's life.
    DisputeCatalogReply hear(DisputeCatalogRequest request) {
        // A dispute may arrive after the change that has settled it.
        boolean settled =
                !manifest.rivalNodes().contains(nodeId)
                        && CatalogHistories.continues(manifest.held().copy(), request.getCopy());
        try {
            if (!settled && request.getDisputedLife().equals(groups.life().id())) {
                manifest.noteRival(request.getNodeId(), request.getCopy());
            }
            return DisputeCatalogReply.getDefaultInstance();
        } catch (IOException e) {
            throw OwnCatalog.unreadable(e);
        }
    }
}
