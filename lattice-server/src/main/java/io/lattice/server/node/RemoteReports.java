package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NodeState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Adds to a node's report what the node finds out about the groups and nodes that it shares nothing
/// with. Without that, a group that is completely down would be in nobody's report. The methods block.
///
/// @param timeout how long to wait for other nodes
record RemoteReports(Manifest manifest, GroupClient client, Duration timeout) {

    /// Adds the groups and the nodes that a viewer may see.
    ///
    /// @param ownGroups the groups that the node reports as a member
    /// @param ownNodes the node itself, and the members of those groups
    void addTo(
            NodeReport.Builder report, Viewer viewer, Set<String> ownGroups, Set<String> ownNodes)
            throws InterruptedException {
        Map<String, Manifest.Group> groups = new TreeMap<>(manifest.groups());
        Map<String, Manifest.Replica> nodes = new TreeMap<>(manifest.nodes());
        groups.keySet().removeAll(ownGroups);
        nodes.keySet().removeAll(ownNodes);
        if (!viewer.isAdministrator()) {
            groups.keySet().retainAll(Set.of(viewer.tenant().group()));
            nodes.keySet()
                    .removeIf(node ->
                            groups.values().stream().noneMatch(group -> group.hasNode(node)));
        }
        addNodes(report, nodes);
        addGroups(report, groups);
    }

    private void addNodes(NodeReport.Builder report, Map<String, Manifest.Replica> nodes)
            throws InterruptedException {
        Map<String, NodeState> states = client.greet(nodes.values(), false, timeout);
        nodes.forEach((name, replica) ->
                report.addNodesBuilder()
                        .setNode(name)
                        .setResponds(states.containsKey(name))
                        .addAllClientUrls(
                                replica.clientUrls().isEmpty()
                                        ? states.getOrDefault(name, NodeState.getDefaultInstance())
                                                .getClientUrlsList()
                                        : replica.clientUrls()));
    }

    private void addGroups(NodeReport.Builder report, Map<String, Manifest.Group> groups)
            throws InterruptedException {
        Map<String, GroupState> states =
                Blocking.askAll(groups.keySet(), name -> client.describe(name, List.of(), timeout));
        groups.forEach((name, group) -> {
            GroupReport.Builder other =
                    report.addOtherGroupsBuilder()
                            .setName(name)
                            .setConfirmed(states.containsKey(name))
                            .setLeader(
                                    states.getOrDefault(name, GroupState.getDefaultInstance())
                                            .getLeader());
            for (Manifest.Replica member : group.members()) {
                other.addMembersBuilder()
                        .setNode(member.nodeId())
                        .setListener(group.listeners().contains(member));
            }
        });
    }
}
