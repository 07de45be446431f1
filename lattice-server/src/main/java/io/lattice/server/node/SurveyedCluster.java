package io.lattice.server.node;

import com.google.common.collect.Maps;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.server.recovery.DataCopy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// What the nodes of a cluster have, as one of them finds it.
///
/// @param self the id of that node
/// @param nodes that node, and those that have described themselves, by id
/// @param earlier the same nodes a moment before. Under load, only that state can be looked up in the other copies
/// @param responders the id of the node that has responded at each address
/// @param obstacles why the survey may have missed a running node, as sentences
public record SurveyedCluster(
        String self,
        SortedMap<String, NodeSurvey> nodes,
        Map<String, NodeSurvey> earlier,
        Map<String, String> responders,
        List<String> obstacles) {
    /// Returns a node's description, or an empty one.
    public NodeSurvey node(String id) {
        return nodes.getOrDefault(id, NodeSurvey.getDefaultInstance());
    }

    /// Returns the nodes' open copies of a group. Those that serve come first, then those of larger clusters,
    /// then leaders, and then this node.
    public List<DataCopy> copiesOf(String group) {
        GroupCopy closed = GroupCopy.newBuilder().setPending(true).build();
        Map<String, GroupCopy> found =
                Maps.filterValues(
                        Maps.transformValues(nodes, node -> node.getCopiesOrDefault(group, closed)),
                        copy -> !copy.getPending());
        List<DataCopy> copies = new ArrayList<>();
        found.forEach((id, data) -> {
            GroupCopy before = earlier.getOrDefault(id, node(id)).getCopiesOrDefault(group, data);
            // Version 0.5.0 never says that it is stalled.
            boolean led =
                    found.values().stream()
                            .anyMatch(other ->
                                    other.getLeads() && other.getLogId() == data.getLogId());
            boolean serves = node(id).getRunning() && !data.getStalled() && led;
            copies.add(new DataCopy(id, false, before.getPending() ? data : before, data, serves));
        });
        copies.sort(
                Comparator.comparing((DataCopy copy) -> !copy.serves())
                        .thenComparingInt(copy -> -copy.data().getAddressesCount())
                        .thenComparing(copy -> !copy.data().getLeads())
                        .thenComparing(copy -> !copy.name().equals(self)));
        return copies;
    }

    /// Returns the configured addresses of the nodes that a log lists at other ones. A node that also responds at the
    /// listed address, for example behind a proxy, has not moved.
    public Map<String, String> movedFrom(Map<String, String> listed) {
        Map<String, String> moved = new TreeMap<>();
        listed.forEach((id, address) -> {
            if (nodes.containsKey(id)
                    && !node(id).getRaftAddress().equalsIgnoreCase(address)
                    && !id.equals(responders.get(address))) {
                moved.put(id, node(id).getRaftAddress());
            }
        });
        return moved;
    }
}
