package io.lattice.server.placement;

import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.move.Mover;
import io.lattice.statemachine.txn.RefusalException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Requests and cancels moves. A request only goes into the tenant's document, and the leader of the
/// tenant's group carries it out ([GroupMoves]).
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class MoveRequests {
    /// The tables of a tenant take at most this multiple of what its quota counts.
    private static final int DISK_FACTOR = 3;

    /// The free space that a node must keep after a move, for its logs and compactions.
    private static final long RESERVE_BYTES = 256 << 20;

    private final ClusterCatalog catalog;
    private final GroupCalls groups;
    private final TenantListing listing;

    public MoveRequests(ClusterCatalog catalog, GroupCalls groups) {
        this.catalog = catalog;
        this.groups = groups;
        this.listing = new TenantListing(catalog);
    }

    /// Requests a move, unless the tenant is in that group or on its way there.
    public TenantStatus start(String name, String target) throws InterruptedException {
        CatalogStore.Version seen = catalog.read();
        DocumentDraft documents = seen.draft();
        TenantDocument document = ClusterCatalog.tenant(documents, name);
        ClusterCatalog.requireGroup(documents, target);
        if (!isNeeded(name, document, target)) {
            return listing.show(name, document);
        }
        GroupState source = describe(name, document.getGroup());
        KeyspaceState original = source.getKeyspaces(0);
        KeyspaceState there = describe(name, target).getKeyspaces(0);
        NameSurvey found = catalog.survey(seen, name);
        found.groups().putAll(Map.of(document.getGroup(), original, target, there));
        Whereabouts where = catalog.locate(document, found);
        // A move would give a stale copy the highest epoch.
        if (!where.isInPlace() || where.copyIn(target) != null) {
            throw where.refusal();
        }
        if (source.getUncompared()
                && !found.groups().keySet().containsAll(documents.groupNames())) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot move the tenant yet: group %s was restored or went through a forced recovery, and must first compare its tenants with all other groups. Only the groups %s respond. Try again when all groups respond."
                            .formatted(document.getGroup(), found.groups().keySet()));
        }
        requireMovable(name, where.route(), original);
        requireRoom(
                target,
                Objects.requireNonNull(seen.manifest().groups().get(target)),
                original.getStoredBytes());
        long highest = found.highestEpoch();
        ManifestDocuments changed =
                catalog.change((draft, _) -> {
                    TenantDocument latest = ClusterCatalog.tenant(draft, name);
                    if (isNeeded(name, latest, target)) {
                        draft.tenants()
                                .put(
                                        name,
                                        latest.toBuilder()
                                                .setMoveTo(target)
                                                .setMoveEpoch(
                                                        TenantLifecycle.nextEpoch(latest, highest))
                                                .clearMoveFailure()
                                                .build());
                    }
                });
        return listing.show(name, Objects.requireNonNull(changed.tenants().get(name)));
    }

    private static boolean isNeeded(String name, TenantDocument document, String target) {
        TenantLifecycle.requireNotErasing(name, document);
        String pending = document.getMoveTo();
        if (!pending.isEmpty() && !pending.equals(target)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "tenant %1$s is already moving to group %2$s. Wait for the move, or cancel it with `lattice tenant move %1$s --cancel`."
                            .formatted(name, pending));
        }
        return pending.isEmpty() && !document.getGroup().equals(target);
    }

    /// Returns what a group has of a tenant. Only a group with a majority responds.
    private GroupState describe(String name, String group) throws InterruptedException {
        GroupState state =
                catalog.require(
                        group, List.of(StandaloneManifest.keyspace(name)), "Moving a tenant");
        GroupHandlers.requireUpgraded(group, state.getFeatureLevel());
        return state;
    }

    private static void requireMovable(String name, Route route, KeyspaceState state) {
        if (state.getResidence().hasAdoption() || state.getResidence().getClosed()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot move tenant %s: it is adopting an etcd cluster, or its adoption was cancelled. It can be moved after an adoption has been completed with `lattice adopt finish`."
                            .formatted(name));
        }
        if (state.getResidence().getState() == Residence.State.ARRIVING
                || !route.leadsTo(state.getResidence())) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot move tenant %s: it is being restored or is a standby. Move it once it serves clients."
                            .formatted(name));
        }
    }

    /// Returns the free space that a node needs before it takes data of this size.
    static long neededBytes(long storedBytes) {
        return DISK_FACTOR * storedBytes + RESERVE_BYTES;
    }

    private void requireRoom(String group, Manifest.Group members, long storedBytes)
            throws InterruptedException {
        long needed = neededBytes(storedBytes);
        for (NodeState node :
                groups.greet(members.members(), false, ClusterCatalog.SURVEY_TIMEOUT).values()) {
            if (node.getFreeBytes() < needed) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "not enough disk space in group %s: node %s has %d bytes free, and the move needs %d. Free space on that node, or choose another group."
                                .formatted(group, node.getNodeId(), node.getFreeBytes(), needed));
            }
        }
    }

    /// Ends a move in the log of the tenant's group, unless that group has released the tenant to a
    /// target that can still serve it.
    public TenantStatus cancel(String name) throws InterruptedException {
        TenantDocument document = ClusterCatalog.tenant(catalog.read().draft(), name);
        if (document.getMoveTo().isEmpty()) {
            return listing.show(name, document);
        }
        int keyspace = StandaloneManifest.keyspace(name);
        Residence ended;
        try {
            ended =
                    groups.step(
                            document.getGroup(),
                            keyspace,
                            Mover.cancellation(document.getMoveEpoch(), "it was cancelled"),
                            ClusterCatalog.CALL_TIMEOUT);
        } catch (RefusalException e) {
            if (hasLostCopy(name, document)) {
                new MoveResults(catalog, keyspace, document.getMoveEpoch())
                        .failed("group %s has lost its copy".formatted(document.getMoveTo()));
                return listing.show(name);
            }
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "lattice: it is too late to cancel the move: group %s has already handed tenant %s over to the target group. Let the move finish, and then move the tenant back with `lattice tenant move`."
                                    .formatted(document.getGroup(), name))
                    .withCause(e)
                    .asRuntimeException();
        }
        new MoveResults(catalog, keyspace, document.getMoveEpoch())
                .failed(ended.getMove().getFailure());
        return listing.show(name);
    }

    /// Returns whether the target of a move has gone back to before the copy was complete.
    private boolean hasLostCopy(String name, TenantDocument document) throws InterruptedException {
        GroupState target =
                catalog.survey(
                                List.of(document.getMoveTo()),
                                _ -> List.of(StandaloneManifest.keyspace(name)))
                        .get(document.getMoveTo());
        if (target == null) {
            return false;
        }
        Residence copy = target.getKeyspaces(0).getResidence();
        return copy.getSince() < document.getMoveEpoch()
                || (copy.getState() == Residence.State.INCOMING && !copy.getWhole());
    }
}
