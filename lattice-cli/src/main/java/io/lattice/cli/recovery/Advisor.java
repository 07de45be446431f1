package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.FormatMethod;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.node.SurveyedCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/// Says what a cluster's nodes and its backup have, and chooses the ways to mend its most urgent problem. What it cannot
/// see, such as the disks of a node that does not respond, becomes the condition of a choice. An instance is used once.
final class Advisor {
    private final SurveyedCluster cluster;
    private final List<SavedCluster> saved;
    private final List<SurveyedGroup> groups;
    private final Procedures procedures;
    private final RecoveryAdvice.Builder advice = RecoveryAdvice.newBuilder();

    Advisor(SurveyedCluster cluster, List<SavedCluster> saved, NodeCommands commands) {
        this.cluster = cluster;
        this.saved = saved;
        this.groups = SurveyedGroup.allOf(cluster, saved);
        this.procedures = new Procedures(cluster, groups, saved, commands);
    }

    RecoveryAdvice advise() {
        groups.forEach(this::describe);
        saved.stream()
                .flatMap(point -> point.failures().entrySet().stream())
                .distinct()
                .forEach(failure ->
                        say(
                                "The backup of %s cannot be restored: %s.",
                                failure.getKey(), failure.getValue()));
        advice.addAllFindings(cluster.obstacles());
        if (cluster.obstacles().isEmpty()) {
            choose();
        } else {
            say(
                    "No advice is safe until that is mended. docs/lost-majority.md has the steps by hand.");
        }
        return advice.build();
    }

    @FormatMethod
    private void say(String format, Object... values) {
        advice.addFindings(String.format(format, values));
    }

    private void describe(SurveyedGroup group) {
        String leader = group.leader();
        say(
                "Group %s %s.",
                group.name(),
                leader != null
                        ? "serves, and " + leader + " leads it"
                        : "has no leader among the nodes that respond");
        group.members().forEach(id -> say("  Node %s %s.", id, describe(group, id)));
        group.moved()
                .forEach(id ->
                        say(
                                "  Node %s has moved to %s, where the group does not call it.",
                                id, group.addressOf(id)));
        saved.forEach(point ->
                say(
                        "  In %s: %s.",
                        procedures.nameOf(point), Phrases.saved(point.in(group.name()))));
        if (!group.isSettled()) {
            boolean isSaved = saved.stream().anyMatch(point -> !point.in(group.name()).isEmpty());
            if (isBehind(group) || (isSaved && group.holders().isEmpty())) {
                say("  The backup is the newest copy that was found.");
            } else if (!group.holders().isEmpty()) {
                say("  The newest copy that was found is on %s.", group.newest().getFirst());
            }
        }
    }

    private String describe(SurveyedGroup group, String id) {
        NodeSurvey node = cluster.nodes().get(id);
        if (node == null) {
            return "does not respond at %s, so its data is unknown".formatted(group.addressOf(id));
        }
        String state = node.getRunning() ? "runs" : "is stopped";
        GroupCopy copy = node.getCopiesMap().get(group.name());
        if (copy == null && !node.getDamage().isEmpty()) {
            return state + ", and its data is unusable: " + node.getDamage();
        }
        if (copy == null) {
            return state + ", and has no data in " + node.getDataDir();
        }
        return state
                + ", and has "
                + (copy.getPending()
                        ? "data that it has not opened yet"
                        : Phrases.stored(copy.getTenantsMap()));
    }

    /// Returns whether each of a group's known copies lacks saved changes.
    private boolean isBehind(SurveyedGroup group) {
        return !group.holders().isEmpty()
                && group.newest().stream()
                        .noneMatch(node -> procedures.hidden(group, node).isEmpty());
    }

    private void choose() {
        if (groups.getFirst().isUnnamed()) {
            say(
                    "This node does not know the members of group g1. Run this command on one of them.");
            return;
        }
        for (SurveyedGroup group : groups) {
            if (group.leader() == null) {
                withoutLeader(group);
                return;
            }
        }
        for (SurveyedGroup group : groups) {
            if (offerOtherLog(group)) {
                return;
            }
        }
        for (NodeSurvey node : cluster.nodes().values()) {
            if (node.getRivalNodesCount() > 0) {
                say(
                        "The catalog in group g1 lacks changes of the copy on %s.",
                        node.getRivalNodes(0));
                advice.addChoices(procedures.rebuildCatalog(node.getRivalNodes(0)));
                return;
            }
        }
        for (SurveyedGroup group : groups) {
            if (!group.isSettled()) {
                withoutBackup(group);
                return;
            }
        }
        for (SurveyedGroup group : groups) {
            if (offerToMembers(group)) {
                return;
            }
        }
        say("There is nothing to recover. `lattice status` checks everything else.");
    }

    private void withoutLeader(SurveyedGroup group) {
        Set<String> prepared =
                group.members(
                        node -> !node.getRunning() && group.copyOf(node.getNodeId()).getPending());
        if (!prepared.isEmpty()) {
            advice.addChoices(
                    procedures.start(
                            prepared,
                            "you have finished the force, or the restore on all of the group's nodes",
                            List.of()));
            return;
        }
        Set<String> running = group.members(NodeSurvey::getRunning);
        Set<String> intact =
                Sets.difference(
                        group.newest().isEmpty()
                                ? Set.<String>of()
                                : group.sharingLogOf(group.newest().getFirst()),
                        group.moved());
        if (group.isMajority(Sets.intersection(intact, running))) {
            say(
                    "A majority of group %s runs, and should elect a leader within seconds. If it does not, read the nodes' logs, and see docs/lost-majority.md.",
                    group.name());
            return;
        }
        Set<String> candidates =
                Sets.union(intact, Sets.difference(group.unknown(), group.moved()));
        if (group.isMajority(intact) && !isBehind(group)) {
            advice.addChoices(procedures.start(Sets.difference(intact, running), "", List.of()));
            return;
        }
        if (group.isMajority(candidates) && !group.isMajority(intact)) {
            if (running.containsAll(candidates)) {
                say(
                        "The nodes of group %s are starting. Their logs say what they wait for.",
                        group.name());
                if (!intact.isEmpty()) {
                    say(
                            "Restart %s if you have moved data aside there without a stop.",
                            Phrases.list(intact));
                }
                return;
            }
            advice.addChoices(
                    procedures.start(
                            new TreeSet<>(Sets.difference(candidates, running)),
                            "they still have their data, and it is no older image. Run this command on each of them to see that",
                            List.of()));
        }
        if (!group.moved().isEmpty() && !group.unknown().isEmpty()) {
            say(
                    "First start all nodes that still have their data, at their new addresses, and run this command again. It can then compare their copies.");
        }
        offerLossyWays(group, intact);
    }

    private void offerLossyWays(SurveyedGroup group, Set<String> intact) {
        if (!group.members(node -> node.getRunning() && !node.getDamage().isEmpty()).isEmpty()) {
            say(
                    "A running node with a damaged store still serves its intact keys. Before you stop it, save them as LatticeStoreDamaged in docs/troubleshooting.md describes.");
        }
        List<Choice> kept =
                group.isMajority(intact)
                        ? List.of(
                                procedures.start(
                                        Sets.difference(
                                                intact, group.members(NodeSurvey::getRunning)),
                                        "",
                                        procedures.hidden(group, group.newest().getFirst())))
                        : group.newest().stream()
                                .flatMap(node -> force(group, node).stream())
                                .toList();
        offer(kept, restores(group), isBehind(group));
        if (group.holders().isEmpty() && !group.equals(groups.getFirst())) {
            advice.addChoices(procedures.giveUp(group));
        }
        if (advice.getChoicesCount() == 0 && group.holders().isEmpty()) {
            say(
                    "No copy of group %s was found. docs/restore.md restores a snapshot, and docs/standby.md promotes a standby.",
                    group.name());
        }
    }

    private void offer(List<Choice> some, List<Choice> others, boolean othersFirst) {
        advice.addAllChoices(
                othersFirst ? Iterables.concat(others, some) : Iterables.concat(some, others));
    }

    /// A force also takes the survivor's other groups that have no leader.
    private List<Choice> force(SurveyedGroup group, String survivor) {
        List<SurveyedGroup> forced =
                groups.stream()
                        .filter(other ->
                                other.equals(group)
                                        || (other.leader() == null
                                                && other.holders().contains(survivor)))
                        .toList();
        return sparesOthers(forced, Procedures.membersOf(forced), "A force")
                ? List.of(procedures.force(forced, survivor))
                : List.of();
    }

    /// A restore also takes the groups of which no better copy is known.
    private List<Choice> restores(SurveyedGroup group) {
        List<SurveyedGroup> restored =
                groups.stream()
                        .filter(other ->
                                other.equals(group)
                                        || (!other.isSettled()
                                                && (other.holders().isEmpty()
                                                        || isBehind(other)
                                                        || !other.outlasts(group.members()))))
                        .toList();
        List<SavedCluster> points =
                saved.stream().filter(point -> !point.in(group.name()).isEmpty()).toList();
        return !points.isEmpty()
                        && sparesOthers(restored, Procedures.membersOf(restored), "A restore")
                ? Lists.transform(points, point -> procedures.restore(restored, point))
                : List.of();
    }

    /// Returns whether all other groups outlast the emptying of some nodes, and says so if one does not.
    private boolean sparesOthers(
            List<SurveyedGroup> replaced, Set<String> emptied, String procedure) {
        for (SurveyedGroup other : groups) {
            if (!replaced.contains(other) && !other.outlasts(emptied)) {
                say(
                        "%s would cost group %s its majority. See \"Nodes in several groups\" in docs/lost-majority.md.",
                        procedure, other.name());
                return false;
            }
        }
        return true;
    }

    /// Empty nodes may have founded the group again, so the leader's data need not be the better one.
    private boolean offerOtherLog(SurveyedGroup group) {
        String leader = Objects.requireNonNull(group.leader());
        for (String node : group.newest()) {
            if (!group.sharingLogOf(leader).contains(node)) {
                say(
                        "Group %s was founded again, so %s cannot rejoin it with its data.",
                        group.name(), node);
                offer(
                        replace(
                                group.sharingLogOf(node),
                                "",
                                List.of(
                                        Procedures.onlyOn(
                                                node, group.copyOf(node).getTenantsMap()))),
                        force(group, node),
                        group.revisionsOf(node) > group.revisionsOf(leader));
                if (isBehind(group)) {
                    restores(group).reversed().forEach(restore -> advice.addChoices(0, restore));
                }
                return true;
            }
        }
        return false;
    }

    private List<Choice> replace(Set<String> nodes, String condition, List<String> losses) {
        return sparesOthers(List.of(), nodes, "Emptying " + Phrases.list(nodes))
                ? List.of(procedures.replaceDisks(nodes, condition, losses))
                : List.of();
    }

    private void withoutBackup(SurveyedGroup group) {
        say(
                "Group %s is not backed up until you decide between its data and the backup's.",
                group.name());
        if (group.beganEmptyBesideBackup() && !group.unknown().isEmpty()) {
            say(
                    "The group has begun without its saved data, and %s may have all of it. Run this command there first.",
                    Phrases.list(group.unknown()));
            advice.addAllChoices(restores(group));
            advice.addAllChoices(
                    replace(
                            group.unknown(),
                            "you want to keep the present data, and then take the backup over",
                            List.of("all data on " + Phrases.list(group.unknown()))));
            return;
        }
        offer(List.of(procedures.takeOver()), restores(group), isBehind(group));
    }

    private boolean offerToMembers(SurveyedGroup group) {
        Set<String> broken =
                group.members(node ->
                        !node.getDamage().isEmpty()
                                || !(node.getRunning() || node.containsCopies(group.name())));
        Set<String> down = Sets.difference(group.members(), group.members(NodeSurvey::getRunning));
        if (!group.moved().isEmpty()) {
            advice.addChoices(procedures.announce(group, group.moved()));
        } else if (!broken.isEmpty()) {
            advice.addAllChoices(replace(broken, "", List.of()));
        } else if (!down.isEmpty()) {
            offerToStopped(group, down);
        } else {
            return false;
        }
        return true;
    }

    /// A stopped node is ahead of its leader if it has entries that were never committed, or if the others have gone back.
    private void offerToStopped(SurveyedGroup group, Set<String> down) {
        String self = cluster.self();
        Map<String, TenantData> ahead =
                down.contains(self)
                        ? group.aheadOn(self, Objects.requireNonNull(group.leader()))
                        : Map.of();
        List<String> losses = ahead.isEmpty() ? List.of() : List.of(Procedures.onlyOn(self, ahead));
        String seen =
                down.contains(self)
                        ? ""
                        : ". Run this command there first, because it may have changes that the others lack";
        Set<String> nodes = down.contains(self) ? Set.of(self) : down;
        advice.addChoices(
                procedures.start(
                        nodes,
                        "its data is intact, is no older image, and is not from before a force or a restore"
                                + seen,
                        losses));
        advice.addAllChoices(
                replace(
                        nodes,
                        "its data is lost, damaged or outdated in one of those ways" + seen,
                        losses));
        if (!ahead.isEmpty()) {
            say(
                    "Node %s has changes that the leader lacks. They were acknowledged only if the other nodes run on older images.",
                    self);
            force(group, self)
                    .forEach(force ->
                            advice.addChoices(
                                    force.toBuilder()
                                            .setCondition("the other nodes run on older images")));
        }
    }
}
