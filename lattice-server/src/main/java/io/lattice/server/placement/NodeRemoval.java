package io.lattice.server.placement;

import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.RemoveNodeResponse;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NameRecord;
import io.lattice.proto.peer.NodeState;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Empties a node and removes it. In each of its groups another node is added first, and the node is
/// taken out only when that one votes. The node's document records the groups that it is leaving, so
/// each step follows from the documents and from the groups' members.
///
/// A group without a document, whose members agree on their list themselves, is left alone.
///
/// @param to the node that replaces it, or empty to choose one for each group
record NodeRemoval(ClusterCatalog catalog, GroupCalls groups, String id, String to) {
    static boolean isLeaving(DocumentDraft documents, String nodeId) {
        NodeDocument node = documents.nodes().get(nodeId);
        return node != null && node.getLeavingCount() > 0;
    }

    /// Takes the next step, and says what the removal is waiting for.
    RemoveNodeResponse step() throws InterruptedException {
        CatalogStore.Version seen = catalog.read();
        SortedMap<String, Manifest.Replica> nodes = seen.manifest().nodes();
        if (!nodes.containsKey(id) && catalog.former().wasRemoved(NameRecord.Kind.NODE, id)) {
            return RemoveNodeResponse.getDefaultInstance();
        }
        var _ = NodeChanges.node(nodes, id);
        DocumentDraft documents = seen.draft();
        if (!isLeaving(documents, id)) {
            Map<String, Long> sizes = new HashMap<>();
            for (String group : NodeChanges.groupsOf(seen.manifest(), id)) {
                if (documents.groups().containsKey(group)) {
                    sizes.put(
                            group,
                            catalog.require(group, List.of(), "Removing a node").getStoredBytes());
                }
            }
            Map<String, NodeState> states =
                    groups.greet(nodes.values(), false, ClusterCatalog.SURVEY_TIMEOUT);
            documents =
                    catalog.change((draft, latest) -> begin(draft, latest, states, sizes)).draft();
        }
        NodeDocument node = documents.nodes().getOrDefault(id, NodeDocument.getDefaultInstance());
        for (String group : node.getLeavingList()) {
            GroupDocument document = documents.groups().get(group);
            String waiting = document == null ? null : leave(group, document, documents);
            if (waiting != null) {
                return RemoveNodeResponse.newBuilder().setWaitingFor(waiting).build();
            }
        }
        var _ = catalog.change((draft, _) -> draft.nodes().remove(id));
        return RemoveNodeResponse.newBuilder()
                .setInFirstGroup(
                        NodeChanges.groupsOf(seen.manifest(), id).stream()
                                .anyMatch(documents.impliedGroups()::contains))
                .build();
    }

    /// Adds a successor to each group in which the node votes, and marks the node as leaving.
    private void begin(
            DocumentDraft draft,
            CatalogStore.Version seen,
            Map<String, NodeState> states,
            Map<String, Long> sizes) {
        Manifest manifest = seen.manifest();
        List<String> own =
                NodeChanges.groupsOf(manifest, id).stream()
                        .filter(group -> draft.groups().containsKey(group))
                        .toList();
        if (own.isEmpty() || isLeaving(draft, id)) {
            return;
        }
        SortedMap<String, Manifest.Replica> nodes = manifest.nodes();
        SortedMap<String, Candidate> candidates = new TreeMap<>();
        states.forEach((other, state) -> {
            if (!isLeaving(draft, other) && (to.isEmpty() || to.equals(other))) {
                candidates.put(
                        other,
                        new Candidate(
                                other,
                                NodeChanges.groupsOf(manifest, other).size(),
                                state.getFreeGroups(),
                                state.getFreeBytes()));
            }
        });
        for (String name : own) {
            Manifest.Group group = Objects.requireNonNull(manifest.groups().get(name));
            if (group.voters().stream().noneMatch(voter -> voter.nodeId().equals(id))) {
                continue;
            }
            long bytes = sizes.getOrDefault(name, 0L);
            Candidate successor = successor(name, group, bytes, candidates.values());
            candidates.put(successor.id(), successor.withGroup(bytes));
            Replica replica = NodeChanges.replica(NodeChanges.node(nodes, successor.id()));
            draft.groups()
                    .computeIfPresent(
                            name,
                            (_, document) -> document.toBuilder().addReplicas(replica).build());
        }
        draft.nodes()
                .put(
                        id,
                        NodeDocument.newBuilder()
                                .setRaftAddress(NodeChanges.node(nodes, id).raftAddress())
                                .addAllLeaving(own)
                                .build());
    }

    /// A running node, as it is once it has the groups that this removal has given it so far.
    private record Candidate(String id, int groups, int freeGroups, long freeBytes) {
        Candidate withGroup(long storedBytes) {
            return new Candidate(
                    id,
                    groups + 1,
                    freeGroups - 1,
                    freeBytes - MoveRequests.neededBytes(storedBytes));
        }
    }

    /// Chooses the node with the fewest groups among those with room. A named node needs no room.
    private Candidate successor(
            String name, Manifest.Group group, long storedBytes, Collection<Candidate> candidates) {
        List<Candidate> possible =
                candidates.stream()
                        .filter(other -> !group.hasNode(other.id()) && other.freeGroups() > 0)
                        .toList();
        if (possible.isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    to.isEmpty()
                            ? "no running node can replace %s in group %s. Add one with `lattice node add`, or make the group smaller with `lattice group set`."
                                    .formatted(id, name)
                            : "node %s cannot be the replacement in group %s. Pass --to a running node that is not in that group, is not being removed, and is below its limits.groups_max."
                                    .formatted(ClusterCatalog.quote(to), name));
        }
        long needed = MoveRequests.neededBytes(storedBytes);
        return possible.stream()
                .filter(other -> !to.isEmpty() || other.freeBytes() >= needed)
                .min(Comparator.comparingInt(Candidate::groups))
                .orElseThrow(() ->
                        ClusterCatalog.refusal(
                                Status.FAILED_PRECONDITION,
                                "no other node has enough disk space for group %s, which needs %d free bytes. Free some space, or name a replacement with --to, which skips this check."
                                        .formatted(name, needed)));
    }

    /// Takes the node out of a group once all the voters that stay vote. A node that does not vote
    /// yet is taken out at once. Returns what that is waiting for, or null if the node has left.
    private @Nullable String leave(String group, GroupDocument document, DocumentDraft documents)
            throws InterruptedException {
        GroupState state = groups.describe(group, List.of(), ClusterCatalog.CALL_TIMEOUT);
        if (document.getReplicasList().stream().anyMatch(this::isSelf)) {
            for (Replica other : document.getReplicasList()) {
                if (state.getVotersList().contains(id)
                        && !isSelf(other)
                        && !isLeaving(documents, other.getNodeId())
                        && other.getRole() == Replica.Role.VOTER
                        && !state.getVotersList().contains(other.getNodeId())) {
                    return "node %s to catch up with group %s".formatted(other.getNodeId(), group);
                }
            }
            var _ =
                    catalog.change((draft, _) ->
                            draft.groups().computeIfPresent(group, (_, it) -> without(it)));
        } else if (!state.getVotersList().contains(id) && !state.getListenersList().contains(id)) {
            return null;
        }
        return "group %s to remove node %s".formatted(group, id);
    }

    private boolean isSelf(Replica replica) {
        return replica.getNodeId().equals(id);
    }

    private GroupDocument without(GroupDocument document) {
        return document.toBuilder()
                .clearReplicas()
                .addAllReplicas(
                        document.getReplicasList().stream()
                                .filter(other -> !isSelf(other))
                                .toList())
                .build();
    }
}
