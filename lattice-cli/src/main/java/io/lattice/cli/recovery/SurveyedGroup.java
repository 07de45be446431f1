package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.server.node.SurveyedCluster;
import io.lattice.server.recovery.DataCopy;
import io.lattice.server.recovery.Difference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One Raft group, with all copies of its data.
///
/// @param layout its members according to the best informed node
/// @param copies a leader's comes first, and the backup last
/// @param listed whether the group itself lists its members, as opposed to a catalog or a manifest
/// @param given the members that the operator has named, with their addresses
record SurveyedGroup(
        String name,
        GroupLayout layout,
        SurveyedCluster cluster,
        List<SavedCluster> saved,
        List<DataCopy> copies,
        boolean listed,
        Map<String, String> given) {
    private static final String FIRST = StandaloneManifest.GROUP;

    /// Returns all groups, with `g1` first. Unless that serves all known data, the other nodes and the backup may know
    /// more groups than it does.
    static List<SurveyedGroup> allOf(
            SurveyedCluster cluster, List<SavedCluster> saved, NodeCommands commands) {
        List<DataCopy> first = copiesOf(FIRST, cluster, saved);
        List<NodeSurvey> informed = new ArrayList<>(cluster.nodes().values());
        informed.sort(
                Comparator.comparing((NodeSurvey node) -> node.getCopiesCount() == 0)
                        .thenComparing(node -> !node.getNodeId().equals(cluster.self())));
        first.reversed().stream()
                .filter(DataCopy::isUsedNode)
                .forEach(copy -> informed.addFirst(cluster.node(copy.name())));
        Map<String, GroupLayout> layouts = new TreeMap<>(informed.getFirst().getGroupsMap());
        if (first.isEmpty()
                || !first.getFirst().serves()
                || !first.stream().allMatch(first.getFirst()::contains)) {
            informed.forEach(node -> node.getGroupsMap().forEach(layouts::putIfAbsent));
            saved.forEach(point -> point.groups().forEach(layouts::putIfAbsent));
        }
        List<SurveyedGroup> groups = new ArrayList<>();
        layouts.forEach((name, layout) -> {
            List<DataCopy> copies = name.equals(FIRST) ? first : copiesOf(name, cluster, saved);
            boolean listed = name.equals(FIRST) && !commands.controlPlane();
            Map<String, String> given = listed ? commands.given() : Map.of();
            groups.add(new SurveyedGroup(name, layout, cluster, saved, copies, listed, given));
        });
        groups.sort(Comparator.comparing(group -> !group.isFirst()));
        return groups;
    }

    private static List<DataCopy> copiesOf(
            String group, SurveyedCluster cluster, List<SavedCluster> saved) {
        List<DataCopy> copies = new ArrayList<>(cluster.copiesOf(group));
        List<GroupCopy> nodes = copies.stream().map(DataCopy::earlier).toList();
        saved.stream()
                .filter(point -> !point.in(group).isEmpty())
                .forEach(point -> copies.add(point.copyOf(group, nodes)));
        return copies;
    }

    boolean isFirst() {
        return name.equals(FIRST);
    }

    NodeSurvey node(String id) {
        return cluster.node(id);
    }

    @Nullable DataCopy copy(String copyName) {
        return Iterables.find(copies, copy -> copy.name().equals(copyName), null);
    }

    /// Returns the backup that a copy describes, or null for a node's.
    @Nullable SavedCluster point(DataCopy copy) {
        return Iterables.find(saved, it -> copy.isBackup() && it.name().equals(copy.name()), null);
    }

    /// Returns a copy that provably contains all others, or null.
    @Nullable DataCopy complete() {
        return Iterables.find(copies, copy -> copies.stream().allMatch(copy::contains), null);
    }

    /// Returns the leaders. Each is that of another cluster.
    List<DataCopy> leaders() {
        return copies.stream().filter(copy -> copy.data().getLeads()).toList();
    }

    /// Returns the leader of a majority that serves all of a copy and expects all members, or null.
    @Nullable DataCopy serving(@Nullable DataCopy kept) {
        Set<String> members = members(kept).keySet();
        return Iterables.find(
                leaders(),
                it ->
                        kept != null
                                && it.contains(kept)
                                && membersOf(it).keySet().containsAll(members),
                null);
    }

    /// Returns whether a majority serves all known data.
    boolean isServed() {
        return serving(complete()) != null;
    }

    /// Returns whether the backup of a copy fails, or would hide saved writes.
    boolean needsTakeOver(DataCopy kept) {
        return kept.awaitsTakeOver()
                || copies.stream().anyMatch(copy -> copy.isBackup() && !kept.contains(copy));
    }

    /// Returns the members and their addresses after a recovery that keeps a copy. Without a copy, it returns all that are
    /// known. The settings of a node without data count only if no node has any.
    Map<String, String> members(@Nullable DataCopy kept) {
        Map<String, String> members = new TreeMap<>(listed ? Map.of() : layout.getAddressesMap());
        for (DataCopy copy : listed ? copies : List.<DataCopy>of()) {
            // The members of a cluster whose data is given up have to join, or it would go on.
            boolean counts =
                    kept == null
                            || (given.isEmpty()
                                    && (kept.isBackup()
                                            || kept.equals(copy)
                                            || !(copy.isOfSameCluster(kept)
                                                    || kept.contains(copy))));
            if (counts && copy.isUsedNode()) {
                membersOf(copy).forEach(members::putIfAbsent);
            }
        }
        if (members.isEmpty() && given.isEmpty()) {
            cluster.nodes().keySet().forEach(node -> layoutOn(node).forEach(members::putIfAbsent));
            members.entrySet()
                    .removeIf(
                            it -> Manifest.Replica.at(it.getValue()).nodeId().equals(it.getKey()));
        }
        members.replaceAll(
                (id, old) -> cluster.nodes().containsKey(id) ? node(id).getRaftAddress() : old);
        members.putAll(given);
        return members;
    }

    /// Returns the members of a node's log, and those that it expects to join.
    private Map<String, String> membersOf(DataCopy copy) {
        Map<String, String> members = new TreeMap<>(layoutOn(copy.name()));
        copy.data().getAddressesMap().forEach(copy.serves() ? members::put : members::putIfAbsent);
        return members;
    }

    /// Returns the members that a node would expect after a forced recovery.
    Map<String, String> layoutOn(String id) {
        return node(id).getGroupsOrDefault(name, GroupLayout.getDefaultInstance())
                .getAddressesMap();
    }

    /// Returns whether the known members may be too few, or may have other addresses.
    boolean areMembersInDoubt() {
        Set<String> known = members(null).keySet();
        boolean mayHaveMoved =
                leaders().isEmpty()
                        && !moved().isEmpty()
                        && known.stream().anyMatch(this::isUnknown);
        boolean logged = copies.stream().anyMatch(DataCopy::isUsedNode);
        return listed && given.isEmpty() && (known.size() == 1 || !logged || mayHaveMoved);
    }

    /// Returns whether a node may have data that was not compared: it does not respond, has not opened it, or has a
    /// damaged store. Such a node may still vote.
    boolean isUnknown(String id) {
        return !cluster.nodes().containsKey(id)
                || (node(id).containsCopies(name) && copy(id) == null);
    }

    /// Returns what a node says of its copy, even if that could not be read.
    GroupCopy described(String id) {
        return node(id).getCopiesOrDefault(name, GroupCopy.getDefaultInstance());
    }

    /// Returns whether a node's files of this group, or its directories, are known to be damaged.
    boolean isDamaged(String id) {
        return !described(id).getDamage().isEmpty() || !node(id).getDamage().isEmpty();
    }

    /// Returns whether a node would refuse to start, or could not take part, while this group has no leader.
    boolean needsLeader(String id) {
        return !node(id).getRunning() && isDamaged(id) && !described(id).getRepairs();
    }

    /// Returns whether a node has, or may have, data of this group that could not be read.
    boolean isUnread(String id) {
        return isUnknown(id) || described(id).getTruncated() || !node(id).getDamage().isEmpty();
    }

    /// Returns the nodes that have, or may have, data of this group that could not be read.
    Set<String> unread() {
        Set<String> nodes =
                new TreeSet<>(Sets.union(members(null).keySet(), cluster.nodes().keySet()));
        nodes.removeIf(id -> !isUnread(id) && node(id).getSetAside().isEmpty());
        return nodes;
    }

    /// Returns the nodes whose copies could not be compared with a kept one.
    Set<String> uncompared(@Nullable DataCopy kept) {
        return kept == null
                ? Set.of()
                : nodesWith(copy -> !kept.contains(copy) && Difference.of(copy, kept).isInDoubt());
    }

    /// Returns the voter that restores the group. This node's paths are known best.
    String restorer() {
        Set<String> learners =
                Sets.difference(
                        layout.getAddressesMap().keySet(), Set.copyOf(layout.getVotersList()));
        Comparator<String> order = Comparator.comparing(learners::contains);
        return Collections.min(
                given.isEmpty() ? members(null).keySet() : given.keySet(),
                order.thenComparing(id -> !id.equals(cluster.self())));
    }

    /// Returns the nodes whose copies meet a condition.
    Set<String> nodesWith(Predicate<DataCopy> condition) {
        Stream<DataCopy> found = copies.stream().filter(it -> !it.isBackup()).filter(condition);
        return Sets.newTreeSet(found.map(DataCopy::name).toList());
    }

    boolean isMajority(Set<String> nodes) {
        return layout.getVotersList().stream().filter(nodes::contains).count()
                > layout.getVotersCount() / 2;
    }

    /// Returns the new addresses of the members that Raft still calls at other ones.
    Map<String, String> moved() {
        DataCopy log = Iterables.find(copies, copy -> copy.isUsedNode() || copy.serves(), null);
        Map<String, String> logged = log == null ? Map.of() : log.data().getAddressesMap();
        // A single member takes its address from its configuration.
        return listed && logged.size() == 1 ? Map.of() : cluster.movedFrom(logged);
    }

    /// Returns by how many revisions a tenant of a copy lags most behind any that it is known to have reached.
    long lag(DataCopy kept) {
        List<Long> lags = Lists.newArrayList(0L);
        for (String tenant : kept.data().getTenantsMap().keySet()) {
            copies.forEach(copy -> lags.add(copy.revision(tenant) - kept.revision(tenant)));
            saved.forEach(point -> lags.add(point.highestRevision(tenant) - kept.revision(tenant)));
        }
        return Collections.max(lags);
    }

    /// Returns whether the group keeps its data if some nodes lose theirs.
    boolean outlasts(Set<String> emptied) {
        return Collections.disjoint(nodesWith(_ -> true), emptied)
                || leaders().stream()
                        .anyMatch(it ->
                                isMajority(
                                        Sets.difference(nodesWith(it::isOfSameCluster), emptied)));
    }
}
