package io.lattice.server.placement;

import io.lattice.proto.manifest.TenantDocument;
import io.lattice.statemachine.move.Mover;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// Writes the result of one attempt to move a tenant into the tenant's document. Writing it again
/// changes nothing. The methods throw [StatusRuntimeException] if the catalog does not respond.
record MoveResults(ClusterCatalog catalog, int keyspace, long epoch) implements Mover.Results {
    @Override
    public void moved(String target) throws InterruptedException {
        edit(
                document -> document.getSince() < epoch,
                document ->
                        document.setGroup(target)
                                .setSince(epoch)
                                .setRoutingEpoch(Math.max(document.getRoutingEpoch(), epoch))
                                .clearMoveTo()
                                .setMovedSecond(Instant.now().getEpochSecond()));
    }

    @Override
    public void failed(String reason) throws InterruptedException {
        edit(
                document -> document.getMoveEpoch() == epoch && !document.getMoveTo().isEmpty(),
                document -> document.clearMoveTo().setMoveFailure(reason));
    }

    private void edit(
            Predicate<TenantDocument> applies, UnaryOperator<TenantDocument.Builder> change)
            throws InterruptedException {
        var _ =
                catalog.change((draft, seen) ->
                        seen.manifest()
                                .tenants()
                                .forEach((name, tenant) -> {
                                    if (tenant.keyspace() == keyspace) {
                                        TenantDocument document =
                                                ClusterCatalog.tenant(draft, name);
                                        if (applies.test(document)) {
                                            draft.tenants()
                                                    .put(
                                                            name,
                                                            change.apply(document.toBuilder())
                                                                    .build());
                                        }
                                    }
                                }));
    }
}
