package io.lattice.server.catalog;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.Problem;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.proto.admin.RebuildCatalogRequest;
import io.lattice.proto.admin.RebuildCatalogResponse;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.server.recovery.LaterAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Ends the conflict between the catalog and the [rival copies][RivalCopies], on a member of the first
/// group. It stores one side's documents with the histories of all sides, so that every node takes
/// the result. The methods block, and throw [StatusRuntimeException].
record CatalogRebuild(CatalogKeyspace keyspace, CatalogManifest manifest, GroupClient groups) {
    private static final Duration ANNOUNCE_TIMEOUT = Duration.ofSeconds(2);

    RebuildCatalogResponse run(RebuildCatalogRequest request, Deadline deadline)
            throws InterruptedException {
        CatalogCopy stored = keyspace.read(ReadCatalogRequest.getDefaultInstance(), deadline);
        List<CatalogCopy> sides = new ArrayList<>();
        CatalogCopy chosen = request.getKeep() && request.getFromNode().isEmpty() ? stored : null;
        for (RivalCopies.Rival rival : manifest.rivals()) {
            sides.add(rival.copy());
            if (!request.getKeep() && rival.nodeId().equals(request.getFromNode())) {
                chosen = rival.copy();
            }
        }
        if (sides.isEmpty()) {
            throw refusal(
                    "there is nothing to rebuild: no running node has a copy of the catalog that conflicts with the one in group g1. This command is needed only while `lattice status` reports such a conflict.");
        }
        if (chosen == null) {
            throw refusal(
                    "invalid value \"%.80s\" for --from-node: expected one of the nodes with a conflicting catalog, %s. To keep the catalog of group g1 instead, pass --keep without --from-node."
                            .formatted(request.getFromNode(), manifest.rivalNodes()));
        }
        CatalogCopy replaced = request.getKeep() ? sides.getFirst() : stored;
        sides.add(stored);
        ManifestDocuments result = merge(chosen, sides);
        List<String> changes =
                ManifestDifference.between(CatalogManifest.values(replaced), result).lines();
        String plan = stored.getRevision() + "-" + result.digest();
        if (!request.getPlan().isEmpty()) {
            if (!request.getPlan().equals(plan) || !store(stored, result, sides, deadline)) {
                throw refusal("the catalog changed while this command ran. Run it again.");
            }
            announce();
        }
        return RebuildCatalogResponse.newBuilder().addAllChanges(changes).setPlan(plan).build();
    }

    /// Returns one side's documents with the revocations that it has missed.
    private ManifestDocuments merge(CatalogCopy chosen, List<CatalogCopy> sides) {
        DocumentDraft draft = manifest.draft(documents(chosen));
        for (CatalogCopy side : sides) {
            if (!CatalogHistories.supersedes(chosen, side)) {
                if (CatalogHistories.supersedes(side, chosen)) {
                    LaterAccess.restrict(draft, documents(side).draft());
                } else {
                    LaterAccess.revoke(draft, documents(side).draft());
                }
            }
        }
        manifest.revokeSavedAfter(chosen, draft);
        return switch (draft.check()) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments valid) -> valid;
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    throw refusal(
                            "nothing was changed, because the rebuilt catalog would be invalid. Choose another copy of the catalog, with --from-node or --keep. The problem: "
                                    + problems.getFirst());
        };
    }

    private CatalogDocuments documents(CatalogCopy copy) {
        try {
            return CatalogManifest.parse(copy, manifest.held().documents());
        } catch (IOException e) {
            throw OwnCatalog.unreadable(e);
        }
    }

    private boolean store(
            CatalogCopy stored,
            ManifestDocuments result,
            List<CatalogCopy> sides,
            Deadline deadline)
            throws InterruptedException {
        ManifestDifference change =
                ManifestDifference.between(CatalogManifest.values(stored), result);
        return keyspace.write(
                        CatalogKeyspace.request(stored, change),
                        sides.stream()
                                .map(CatalogHistories::of)
                                .reduce(CatalogHistories::union)
                                .orElseThrow(),
                        deadline)
                .getWritten();
    }

    /// Makes the nodes read the catalog. This node may know the others only once it has read it itself.
    private void announce() throws InterruptedException {
        var _ = groups.greet(manifest.held().first().members(), true, ANNOUNCE_TIMEOUT);
        var _ = groups.greet(manifest.current().nodes().values(), true, ANNOUNCE_TIMEOUT);
    }

    private static StatusRuntimeException refusal(String text) {
        return Status.FAILED_PRECONDITION.withDescription("lattice: " + text).asRuntimeException();
    }
}
