package io.lattice.server.catalog;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.server.recovery.LaterAccess;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Tracks the copies of the catalog that nodes keep because the first group's catalog lacks some of
/// their changes. If a copy is simply newer, nothing on which the two disagree is served until an
/// operator has decided. Any other copy may be that of a forgotten machine, which must not stop a
/// cluster that has moved on, so only its revocations count. Not thread-safe.
final class RivalCopies {
    /// A copy is forgotten if its node has not repeated it for this long.
    private static final Duration LIFETIME = Duration.ofSeconds(15);

    /// The copies of further nodes are ignored until these are settled.
    private static final int RIVALS_MAX = 32;

    private final Map<String, Rival> byNode = new TreeMap<>();

    /// A copy, and the node that keeps it.
    record Rival(String nodeId, CatalogCopy copy, CatalogDocuments documents, long heardNanos) {}

    /// Returns the error of a call that needs an undisputed catalog.
    static StatusRuntimeException refusal(String nodeId) {
        return Status.FAILED_PRECONDITION
                .withDescription(
                        "lattice: the catalog of tenants in group g1 lacks changes that node %1$s has in its own copy. Resolve the conflict first with `lattice catalog rebuild --from-node %1$s`."
                                .formatted(nodeId))
                .asRuntimeException();
    }

    /// Returns the rivals. The one with the most changes comes first.
    List<Rival> all() {
        return byNode.values().stream()
                .sorted(Comparator.comparingLong(rival -> -CatalogHistories.count(rival.copy)))
                .toList();
    }

    boolean isEmpty() {
        return byNode.isEmpty();
    }

    /// Takes out of a catalog's draft what rivals dispute. The default tenant is never suspended,
    /// because administrators reach the cluster through it.
    void restrict(CatalogCopy catalog, DocumentDraft draft, String defaultTenant) {
        for (Rival rival : all().reversed()) {
            DocumentDraft other = rival.documents.draft();
            if (!CatalogHistories.supersedes(rival.copy, catalog)) {
                LaterAccess.revoke(draft, other);
                continue;
            }
            draft.tenants()
                    .replaceAll((name, own) ->
                            name.equals(defaultTenant)
                                            || servesAlike(own, other.tenants().get(name))
                                    ? own
                                    : own.toBuilder().setActive(false).build());
            LaterAccess.restrict(draft, other);
        }
    }

    private static boolean servesAlike(TenantDocument own, @Nullable TenantDocument other) {
        return other != null
                && own.getId().equals(other.getId())
                && own.getGroup().equals(other.getGroup())
                && own.getSince() == other.getSince()
                && LaterAccess.isActive(other);
    }

    /// Records a copy, and returns whether it is new.
    boolean note(Rival rival) {
        if (byNode.size() >= RIVALS_MAX && !byNode.containsKey(rival.nodeId)) {
            return false;
        }
        Rival before = byNode.put(rival.nodeId, rival);
        return before == null || !before.copy.equals(rival.copy);
    }

    /// Forgets the copies that a catalog continues, and returns whether there were any.
    boolean settle(CatalogCopy catalog) {
        return byNode.values().removeIf(rival -> CatalogHistories.continues(catalog, rival.copy));
    }

    /// Forgets the copies of nodes that have stopped, and returns whether there were any.
    boolean expire(long nowNanos) {
        return byNode.values().removeIf(rival -> nowNanos - rival.heardNanos > LIFETIME.toNanos());
    }
}
