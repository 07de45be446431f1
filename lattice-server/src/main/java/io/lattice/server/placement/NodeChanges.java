package io.lattice.server.placement;

import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.proto.admin.NodeStatus;
import io.lattice.proto.admin.RemoveGroupRequest;
import io.lattice.proto.admin.RemoveGroupResponse;
import io.lattice.proto.admin.RemoveNodeRequest;
import io.lattice.proto.admin.RemoveNodeResponse;
import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.admin.UpdateGroupResponse;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NodeState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Adds and removes nodes, and creates, changes and removes groups. The leaders of the groups then change their members to
/// match the documents.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class NodeChanges {
    private static final int VOTERS_MAX = 9;

    private final ClusterCatalog catalog;
    private final GroupCalls groups;

    public NodeChanges(ClusterCatalog catalog, GroupCalls groups) {
        this.catalog = catalog;
        this.groups = groups;
    }

    /// Describes the nodes and the groups.
    public ClusterStatus describe() throws InterruptedException {
        CatalogStore.Version seen = catalog.read();
        Manifest manifest = seen.manifest();
        DocumentDraft documents = seen.draft();
        Map<String, NodeState> nodes = greet(manifest.nodes().values());
        Map<String, GroupState> states = catalog.survey(manifest.groups().keySet(), _ -> List.of());
        ClusterStatus.Builder cluster = ClusterStatus.newBuilder();
        for (Manifest.Replica node : manifest.nodes().values()) {
            NodeState state = nodes.get(node.nodeId());
            cluster.addNodesBuilder()
                    .setId(node.nodeId())
                    .setRaftAddress(node.raftAddress())
                    .addAllGroups(groupsOf(manifest, node.nodeId()))
                    .setReachable(state != null)
                    .setFreeBytes(state == null ? 0 : state.getFreeBytes())
                    .setLeaving(NodeRemoval.isLeaving(documents, node.nodeId()));
        }
        new TreeMap<>(manifest.groups())
                .forEach((name, group) -> {
                    GroupState state = states.getOrDefault(name, GroupState.getDefaultInstance());
                    cluster.addGroupsBuilder()
                            .setName(name)
                            .setId(group.id())
                            .addAllNodes(
                                    group.members().stream().map(Manifest.Replica::nodeId).toList())
                            .setReady(state.getFeatureLevel() >= FeatureLevel.TENANTS)
                            .setLeader(state.getLeader())
                            .setTenants(
                                    (int)
                                            manifest.tenants().values().stream()
                                                    .filter(tenant -> tenant.group().equals(name))
                                                    .count())
                            .setStoredBytes(state.getStoredBytes());
                });
        return cluster.build();
    }

    private Map<String, NodeState> greet(Collection<Manifest.Replica> nodes)
            throws InterruptedException {
        return groups.greet(nodes, false, ClusterCatalog.SURVEY_TIMEOUT);
    }

    static List<String> groupsOf(Manifest manifest, String nodeId) {
        return manifest.groups().entrySet().stream()
                .filter(group -> group.getValue().hasNode(nodeId))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /// Registers a node, or records the address to which it has moved. Only a moved node is known to be reachable.
    public NodeStatus add(AddNodeRequest request) throws InterruptedException {
        String id = request.getId();
        String address = request.getRaftAddress();
        CatalogStore.Version before = catalog.read();
        boolean moved = hasMoved(before, new Manifest.Replica(id, address));
        var _ =
                catalog.change((draft, seen) -> {
                    SortedMap<String, Manifest.Replica> known = seen.manifest().nodes();
                    for (Manifest.Replica node : known.values()) {
                        boolean sameId = node.nodeId().equals(id);
                        if (sameId != node.raftAddress().equalsIgnoreCase(address)
                                && !(sameId && moved)) {
                            throw ClusterCatalog.refusal(
                                    Status.ALREADY_EXISTS,
                                    "node %s is already registered at %s. A new node needs an id and an address of its own. To change a node's address, first run it only at the new address, and then repeat this command. For a member of group g1, use `etcdctl member update` instead."
                                            .formatted(node.nodeId(), node.raftAddress()));
                        }
                    }
                    if (moved) {
                        readdress(draft, id, address);
                    } else if (!known.containsKey(id)) {
                        draft.nodes()
                                .put(id, NodeDocument.newBuilder().setRaftAddress(address).build());
                    }
                });
        return NodeStatus.newBuilder()
                .setId(id)
                .setRaftAddress(address)
                .addAllGroups(groupsOf(before.manifest(), id))
                .setReachable(moved)
                .build();
    }

    /// Returns whether a known node responds at a new address, and no other process at a former one. A wrong address
    /// could cost its groups their majorities, and a right one could be that of a copy.
    private boolean hasMoved(CatalogStore.Version seen, Manifest.Replica node)
            throws InterruptedException {
        Manifest manifest = seen.manifest();
        List<Manifest.Replica> former =
                Stream.concat(
                                manifest.registeredNodes().values().stream(),
                                manifest.groups().values().stream()
                                        .flatMap(group -> group.members().stream()))
                        .filter(known ->
                                known.nodeId().equals(node.nodeId())
                                        && !known.raftAddress()
                                                .equalsIgnoreCase(node.raftAddress()))
                        .toList();
        DocumentDraft tried = seen.draft();
        readdress(tried, node.nodeId(), node.raftAddress());
        // Only a cluster's own catalog implies g1, whose members agree on their addresses
        // themselves.
        if (former.isEmpty()
                || tried.impliedGroups().isEmpty()
                || (tried.equals(seen.draft()) && groupsOf(manifest, node.nodeId()).size() == 1)) {
            return false;
        }
        var _ = ClusterCatalog.validated(tried);
        NodeState now = groups.greetAt(node, ClusterCatalog.SURVEY_TIMEOUT);
        return now != null
                && greet(former).values().stream()
                        .allMatch(other -> other.getProcess() == now.getProcess());
    }

    private static void readdress(DocumentDraft draft, String id, String address) {
        draft.nodes()
                .computeIfPresent(
                        id, (_, node) -> node.toBuilder().setRaftAddress(address).build());
        draft.groups()
                .replaceAll((_, group) -> {
                    GroupDocument.Builder changed = group.toBuilder();
                    changed.getReplicasBuilderList().stream()
                            .filter(replica -> replica.getNodeId().equals(id))
                            .forEach(replica -> replica.setRaftAddress(address));
                    return changed.build();
                });
    }

    /// Takes the next step of removing a node.
    public RemoveNodeResponse remove(RemoveNodeRequest request) throws InterruptedException {
        return new NodeRemoval(catalog, groups, request.getId(), request.getTo()).step();
    }

    /// Removes a group that is empty or lost.
    public RemoveGroupResponse removeGroup(RemoveGroupRequest request) throws InterruptedException {
        return new GroupRemoval(catalog, groups, request).run();
    }

    /// Takes the next step of giving a group other voters. The old ones leave once all new ones vote.
    public UpdateGroupResponse updateGroup(UpdateGroupRequest request) throws InterruptedException {
        String name = request.getName();
        SortedSet<String> ids = distinct(request.getNodesList());
        CatalogStore.Version read = catalog.read();
        GroupDocument document = groupDocument(read.draft(), name);
        List<Manifest.Replica> wanted = voters(read, ids);
        GroupState state = catalog.require(name, List.of(), "Changing a group's nodes");
        boolean caughtUp = state.getVotersList().containsAll(ids);
        GroupDocument next =
                withVoters(document, wanted, caughtUp ? List.of() : state.getVotersList());
        if (!next.equals(document)) {
            requireRunning(
                    wanted, Objects.requireNonNull(read.manifest().groups().get(name))::hasNode);
            var _ =
                    catalog.change((draft, seen) -> {
                        // After somebody else's change, the next step starts from theirs.
                        if (draft.groups().replace(name, document, next)) {
                            document.getReplicasList().stream()
                                    .filter(node -> !next.getReplicasList().contains(node))
                                    .forEach(node -> keepRegistered(draft, seen.manifest(), node));
                        }
                    });
        }
        boolean done = next.equals(document) && ids.equals(new TreeSet<>(state.getVotersList()));
        return UpdateGroupResponse.newBuilder()
                .setWaitingFor(
                        done
                                ? ""
                                : (caughtUp
                                                ? "group %s to remove its former nodes"
                                                : "the new nodes to catch up with group %s")
                                        .formatted(name))
                .build();
    }

    private static GroupDocument groupDocument(DocumentDraft documents, String name) {
        ClusterCatalog.requireGroup(documents, name);
        GroupDocument document = documents.groups().get(name);
        if (document == null) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "this command cannot change the members of group %s. Use `etcdctl member add` and `etcdctl member remove`."
                            .formatted(name));
        }
        return document;
    }

    /// Returns a group with the wanted voters, its listeners, and the voters that are still needed.
    private static GroupDocument withVoters(
            GroupDocument document, List<Manifest.Replica> wanted, List<String> needed) {
        SortedMap<String, Replica> replicas = new TreeMap<>();
        for (Replica node : document.getReplicasList()) {
            if (node.getRole() == Replica.Role.LISTENER || needed.contains(node.getNodeId())) {
                replicas.put(node.getNodeId(), node);
            }
        }
        wanted.forEach(node -> replicas.put(node.nodeId(), replica(node)));
        return document.toBuilder().clearReplicas().addAllReplicas(replicas.values()).build();
    }

    /// Keeps a node that leaves its only group in the cluster.
    static void keepRegistered(DocumentDraft draft, Manifest before, Replica node) {
        if (groupsOf(before, node.getNodeId()).size() == 1) {
            draft.nodes()
                    .putIfAbsent(
                            node.getNodeId(),
                            NodeDocument.newBuilder()
                                    .setRaftAddress(node.getRaftAddress())
                                    .build());
        }
    }

    /// Adds a group, unless it exists with these nodes.
    public GroupStatus createGroup(CreateGroupRequest request) throws InterruptedException {
        String name = request.getName();
        SortedSet<String> ids = distinct(request.getNodesList());
        CatalogStore.Version before = catalog.read();
        if (!exists(before.manifest(), name, ids)) {
            requireRunning(voters(before, ids), _ -> false);
            String id = catalog.hasIdentities(before) ? UUID.randomUUID().toString() : "";
            var _ =
                    catalog.change((draft, seen) -> {
                        if (!exists(seen.manifest(), name, ids)) {
                            GroupDocument.Builder group = GroupDocument.newBuilder().setId(id);
                            voters(seen, ids).forEach(node -> group.addReplicas(replica(node)));
                            draft.groups().put(name, group.build());
                        }
                    });
        }
        return GroupStatus.newBuilder().setName(name).addAllNodes(ids).build();
    }

    private static SortedSet<String> distinct(List<String> nodes) {
        SortedSet<String> ids = new TreeSet<>(nodes);
        if (ids.isEmpty() || ids.size() > VOTERS_MAX || ids.size() < nodes.size()) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "invalid list of nodes (%d given, %d distinct): expected 1 to %d nodes, each named once"
                            .formatted(nodes.size(), ids.size(), VOTERS_MAX));
        }
        return ids;
    }

    private static boolean exists(Manifest manifest, String name, SortedSet<String> ids) {
        Manifest.Group group = manifest.groups().get(name);
        if (group != null
                && (group.members().size() != ids.size()
                        || !ids.stream().allMatch(group::hasNode))) {
            throw ClusterCatalog.refusal(
                    Status.ALREADY_EXISTS,
                    "group %1$s already exists on other nodes. Choose another name, or change its nodes with `lattice group set %1$s`."
                            .formatted(name));
        }
        return group != null;
    }

    private static List<Manifest.Replica> voters(CatalogStore.Version seen, SortedSet<String> ids) {
        SortedMap<String, Manifest.Replica> staying = seen.manifest().nodes();
        DocumentDraft documents = seen.draft();
        staying.keySet().removeIf(id -> NodeRemoval.isLeaving(documents, id));
        return ids.stream().map(id -> node(staying, id)).toList();
    }

    static Manifest.Replica node(SortedMap<String, Manifest.Replica> known, String id) {
        Manifest.Replica node = known.get(id);
        if (node == null) {
            throw ClusterCatalog.unknown(
                    "available node",
                    id,
                    known.keySet(),
                    "The available nodes are " + String.join(", ", known.keySet()));
        }
        return node;
    }

    /// A group is founded only by all its voters together, and a change must not cost it its majority.
    ///
    /// @param isMember tests whether a node has the group already
    private void requireRunning(List<Manifest.Replica> nodes, Predicate<String> isMember)
            throws InterruptedException {
        Map<String, NodeState> states = greet(nodes);
        for (Manifest.Replica node : nodes) {
            NodeState state = states.get(node.nodeId());
            if (state == null) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "node %s does not respond at %s. All nodes of the group must be running. Start it, or choose another node."
                                .formatted(node.nodeId(), node.raftAddress()));
            }
            if (state.getFreeGroups() <= 0 && !isMember.test(node.nodeId())) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "node %s cannot host another group: it has reached limits.groups_max. Raise that limit on the node, or choose another node."
                                .formatted(node.nodeId()));
            }
        }
    }

    static Replica replica(Manifest.Replica node) {
        return Replica.newBuilder()
                .setNodeId(node.nodeId())
                .setRaftAddress(node.raftAddress())
                .addAllClientUrls(node.clientUrls())
                .build();
    }
}
