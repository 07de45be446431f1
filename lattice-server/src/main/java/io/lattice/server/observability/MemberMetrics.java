package io.lattice.server.observability;

import io.lattice.raft.GroupHandle;
import io.prometheus.client.Collector;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Exports who this node is and which members respond to it, under the names that `lattice status` prints.
final class MemberMetrics {
    private MemberMetrics() {}

    static void add(MetricFamilies families, NodeSnapshot snapshot, List<Peer> peers) {
        NodeSnapshot.Identity self = snapshot.identity();
        families.labelled(
                        "lattice_node_info",
                        Collector.Type.GAUGE,
                        "1. The labels name this node.",
                        "cluster_name",
                        "member",
                        "version")
                .add(1, self.cluster(), self.nodeId(), self.version());

        // A node may be a member of several groups.
        Map<String, Boolean> responding = new TreeMap<>();
        peers.stream()
                .filter(peer -> !peer.raftId().isEmpty())
                .forEach(peer ->
                        responding.merge(
                                GroupHandle.Member.nodeOf(peer.raftId()),
                                peer.active(),
                                Boolean::logicalOr));
        MetricFamilies.Family responds =
                families.labelled(
                        "lattice_peer_responds",
                        Collector.Type.GAUGE,
                        "1: the other node responds to this one.",
                        "member");
        responding.forEach((node, active) -> responds.add(active ? 1 : 0, node));

        responding.put(self.nodeId(), true);
        MetricFamilies.Family spare =
                families.labelled(
                        "lattice_group_spare_voters",
                        Collector.Type.GAUGE,
                        "How many more voters may fail before the group has no majority, as this node sees it.",
                        "group");
        for (NodeSnapshot.Group group : snapshot.groups()) {
            List<String> voters =
                    group.consensus().members().stream()
                            .filter(member -> !member.listener())
                            .map(NodeSnapshot.Member::nodeId)
                            .toList();
            long up =
                    voters.stream().filter(voter -> responding.getOrDefault(voter, false)).count();
            spare.add(up - (voters.size() / 2 + 1), group.name());
        }
    }
}
