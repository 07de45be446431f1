package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.node.SurveyedCluster;
import io.lattice.server.recovery.SavedData;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One Raft group, with what the nodes have of it.
record SurveyedGroup(
        String name, GroupLayout layout, SurveyedCluster cluster, List<SavedCluster> saved) {
    /// Raft's order of logs.
    static final Comparator<GroupCopy> BY_AGE =
            Comparator.comparingLong(GroupCopy::getTerm).thenComparingLong(GroupCopy::getIndex);

    /// Returns all groups, with `g1` first. Unless that serves undisputed, the other nodes and the backup may know more
    /// groups than it does.
    static List<SurveyedGroup> allOf(SurveyedCluster cluster, List<SavedCluster> saved) {
        String first = StandaloneManifest.GROUP;
        Function<NodeSurvey, GroupCopy> ofFirst =
                node -> node.getCopiesOrDefault(first, GroupCopy.getDefaultInstance());
        List<NodeSurvey> informed =
                cluster.nodes().values().stream()
                        .sorted(
                                Comparator.comparing(
                                                ofFirst,
                                                Comparator.comparing(GroupCopy::getLeads)
                                                        .thenComparing(BY_AGE))
                                        .thenComparingInt(NodeSurvey::getCopiesCount)
                                        .thenComparing(node ->
                                                node.getGroupsOrDefault(
                                                                first,
                                                                GroupLayout.getDefaultInstance())
                                                        .containsAddresses(node.getNodeId()))
                                        .reversed())
                        .toList();
        Map<String, GroupLayout> layouts =
                new TreeMap<>(
                        Comparator.comparing((String name) -> !name.equals(first))
                                .thenComparing(Comparator.naturalOrder()));
        layouts.putAll(informed.getFirst().getGroupsMap());
        GroupCopy best = ofFirst.apply(informed.getFirst());
        if (!best.getLeads() || !refusals(best).isEmpty()) {
            informed.forEach(node -> node.getGroupsMap().forEach(layouts::putIfAbsent));
            saved.forEach(point -> point.groups().forEach(layouts::putIfAbsent));
        }
        return layouts.entrySet().stream()
                .map(group -> new SurveyedGroup(group.getKey(), group.getValue(), cluster, saved))
                .toList();
    }

    boolean isFirst() {
        return name.equals(StandaloneManifest.GROUP);
    }

    SortedSet<String> members() {
        return new TreeSet<>(layout.getAddressesMap().keySet());
    }

    /// Returns the members that have described themselves and meet a condition.
    SortedSet<String> members(Predicate<NodeSurvey> condition) {
        return Sets.filter(
                members(),
                id -> cluster.nodes().containsKey(id) && condition.test(cluster.nodes().get(id)));
    }

    /// Returns the members whose copies are known and intact.
    SortedSet<String> holders() {
        return members(node -> node.containsCopies(name) && !copyOf(node.getNodeId()).getPending());
    }

    /// Returns the members that may have data: those that do not respond, and those that have not opened it.
    Set<String> unknown() {
        return Sets.difference(members(), members(node -> !copyOf(node.getNodeId()).getPending()));
    }

    /// Returns a node's copy, or an empty one.
    GroupCopy copyOf(String node) {
        return cluster.nodes()
                .getOrDefault(node, NodeSurvey.getDefaultInstance())
                .getCopiesOrDefault(name, GroupCopy.getDefaultInstance());
    }

    @Nullable String leader() {
        return Iterables.getFirst(members(node -> copyOf(node.getNodeId()).getLeads()), null);
    }

    boolean isMajority(Set<String> nodes) {
        return layout.getVotersList().stream().filter(nodes::contains).count()
                > layout.getVotersCount() / 2;
    }

    /// Returns the holders whose log is that of a node. A restore, a force and an empty start each begin another log.
    Set<String> sharingLogOf(String node) {
        long log = copyOf(node).getLogId();
        return Sets.filter(
                holders(),
                other ->
                        log == 0
                                || copyOf(other).getLogId() == 0
                                || copyOf(other).getLogId() == log);
    }

    /// Returns the holder with the most of each log. The one whose tenants have the highest revisions comes first.
    List<String> newest() {
        Comparator<String> byAge = Comparator.comparing(this::copyOf, BY_AGE);
        return holders().stream()
                .map(node -> Collections.max(sharingLogOf(node), byAge))
                .distinct()
                .sorted(Comparator.comparingLong(this::revisionsOf).reversed())
                .toList();
    }

    long revisionsOf(String node) {
        return copyOf(node).getTenantsMap().values().stream()
                .mapToLong(TenantData::getRevision)
                .sum();
    }

    /// Returns the members that are configured with another address than the one at which Raft calls them.
    Set<String> moved() {
        String reference = leader() != null ? leader() : Iterables.getFirst(newest(), null);
        if (reference == null || (isFirst() && members().size() == 1)) {
            return Set.of();
        }
        Map<String, String> stored = copyOf(reference).getAddressesMap();
        return Sets.filter(
                members(),
                id ->
                        stored.containsKey(id)
                                && !stored.get(id).equalsIgnoreCase(addressOf(id))
                                && !cluster.respondsAt(id, stored.get(id)));
    }

    String addressOf(String member) {
        NodeSurvey node = cluster.nodes().get(member);
        return node != null ? node.getRaftAddress() : layout.getAddressesOrThrow(member);
    }

    /// Returns whether the group serves, and its backup waits for no decision.
    boolean isSettled() {
        String leader = leader();
        return leader != null && refusals(copyOf(leader)).isEmpty() && !beganEmptyBesideBackup();
    }

    /// Returns whether the leader lacks saved data, and has never had a backup. Such a group does not notice that itself
    /// while a founding member is absent, because the backup waits for the feature level.
    boolean beganEmptyBesideBackup() {
        String leader = leader();
        if (leader == null) {
            return false;
        }
        GroupCopy copy = copyOf(leader);
        return copy.getTenantsMap().values().stream()
                        .map(TenantData::getBackup)
                        .allMatch(mark -> mark.getTimeline().isEmpty() && !mark.hasSource())
                && saved.stream().anyMatch(point -> !point.missingIn(name, copy).isEmpty());
    }

    /// Returns the tenants whose backup waits for a take-over.
    static Set<String> refusals(GroupCopy copy) {
        return Maps.filterValues(
                        copy.getTenantsMap(),
                        tenant -> SavedData.awaitsTakeOver(tenant.getBackup()))
                .keySet();
    }

    /// Returns whether the group keeps its data if some nodes lose theirs.
    boolean outlasts(Set<String> emptied) {
        String leader = leader();
        Set<String> needed = leader == null ? holders() : sharingLogOf(leader);
        return Collections.disjoint(needed, emptied)
                || (leader != null && isMajority(Sets.difference(needed, emptied)));
    }

    /// Returns the tenants that have a higher revision on one node than on another.
    Map<String, TenantData> aheadOn(String node, String other) {
        return Maps.filterEntries(
                copyOf(node).getTenantsMap(),
                tenant ->
                        copyOf(other)
                                        .getTenantsOrDefault(tenant.getKey(), tenant.getValue())
                                        .getRevision()
                                < tenant.getValue().getRevision());
    }

    /// Returns whether only `cluster.join` has named the members, by some of their addresses.
    boolean isUnnamed() {
        return layout.getAddressesMap().entrySet().stream()
                .anyMatch(node ->
                        Manifest.Replica.at(node.getValue()).nodeId().equals(node.getKey()));
    }
}
