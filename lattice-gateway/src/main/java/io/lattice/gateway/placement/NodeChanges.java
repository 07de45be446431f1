package io.lattice.gateway.placement;

import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.proto.admin.NodeStatus;
import io.lattice.proto.admin.RemoveNodeResponse;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NodeState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Adds and removes nodes, and creates groups. The leaders of the groups then change their members to
/// match the documents.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class NodeChanges {
    private static final int VOTERS_MAX = 9;

    private final ClusterCatalog catalog;
    private final GroupClient groups;

    public NodeChanges(ClusterCatalog catalog, GroupClient groups) {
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

    /// Registers a node, unless it is known at that address.
    public NodeStatus add(AddNodeRequest request) throws InterruptedException {
        String id = request.getId();
        String address = request.getRaftAddress();
        var _ =
                catalog.change((draft, seen) -> {
                    SortedMap<String, Manifest.Replica> known = seen.manifest().nodes();
                    for (Manifest.Replica node : known.values()) {
                        if (node.nodeId().equals(id)
                                != node.raftAddress().equalsIgnoreCase(address)) {
                            throw ClusterCatalog.refusal(
                                    Status.ALREADY_EXISTS,
                                    "found the node %s at %s; allowed an id and an address that no other node has"
                                            .formatted(node.nodeId(), node.raftAddress()));
                        }
                    }
                    if (!known.containsKey(id)) {
                        draft.nodes()
                                .put(id, NodeDocument.newBuilder().setRaftAddress(address).build());
                    }
                });
        return NodeStatus.newBuilder().setId(id).setRaftAddress(address).build();
    }

    /// Takes the next step of removing a node.
    public RemoveNodeResponse remove(String id) throws InterruptedException {
        return new NodeRemoval(catalog, groups, id).step();
    }

    /// Adds a group, unless it exists with these nodes.
    public GroupStatus createGroup(CreateGroupRequest request) throws InterruptedException {
        String name = request.getName();
        SortedSet<String> ids = new TreeSet<>(request.getNodesList());
        if (ids.isEmpty() || ids.size() > VOTERS_MAX || ids.size() < request.getNodesCount()) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "nodes: found %d, of which %d differ; allowed 1 to %d different nodes"
                            .formatted(request.getNodesCount(), ids.size(), VOTERS_MAX));
        }
        CatalogStore.Version before = catalog.read();
        if (!exists(before.manifest(), name, ids)) {
            requireRunning(voters(before, ids));
            var _ =
                    catalog.change((draft, seen) -> {
                        if (!exists(seen.manifest(), name, ids)) {
                            GroupDocument.Builder group = GroupDocument.newBuilder();
                            voters(seen, ids).forEach(node -> group.addReplicas(replica(node)));
                            draft.groups().put(name, group.build());
                        }
                    });
        }
        return GroupStatus.newBuilder().setName(name).addAllNodes(ids).build();
    }

    private static boolean exists(Manifest manifest, String name, SortedSet<String> ids) {
        Manifest.Group group = manifest.groups().get(name);
        if (group != null
                && (group.members().size() != ids.size()
                        || !ids.stream().allMatch(group::hasNode))) {
            throw ClusterCatalog.refusal(
                    Status.ALREADY_EXISTS,
                    "found the name %s, which a group on other nodes has; allowed a name that is not in use"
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
            throw ClusterCatalog.refusal(
                    Status.NOT_FOUND,
                    "found the node %s; allowed %s"
                            .formatted(
                                    ClusterCatalog.quote(id), String.join(", ", known.keySet())));
        }
        return node;
    }

    /// A group is founded only by all its voters together.
    private void requireRunning(List<Manifest.Replica> nodes) throws InterruptedException {
        Map<String, NodeState> states = greet(nodes);
        for (Manifest.Replica node : nodes) {
            NodeState state = states.get(node.nodeId());
            if (state == null) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "found no response from node %s at %s; allowed nodes that are running"
                                .formatted(node.nodeId(), node.raftAddress()));
            }
            if (state.getFreeGroups() <= 0) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "found node %s at its limits.groups_max; allowed nodes below that limit"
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
