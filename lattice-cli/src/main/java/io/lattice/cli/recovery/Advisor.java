package io.lattice.cli.recovery;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.FormatMethod;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.server.node.SurveyedCluster;
import io.lattice.server.recovery.DataCopy;
import io.lattice.server.recovery.Difference;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// States what a cluster's nodes and its backup have, and offers the ways to fix its most urgent problem. It recommends a
/// copy only if that contains all others. While a node has data that could not be read or compared, such as one that
/// does not respond, it offers nothing that discards data, unless the operator has named that node.
///
/// @param keep the name of the copy that the operator has chosen, or empty
/// @param without the nodes that the operator has named
/// @param advice receives the result
record Advisor(
        List<SurveyedGroup> groups,
        ChoiceWriter choices,
        String keep,
        Set<String> without,
        RecoveryAdvice.Builder advice) {
    void advise() {
        SurveyedCluster cluster = groups.getFirst().cluster();
        groups.forEach(this::describe);
        Maps.filterValues(cluster.nodes(), node -> !node.getDamage().isEmpty())
                .forEach((id, node) -> say("The data of %s is unusable: %s", id, node.getDamage()));
        Maps.filterValues(cluster.nodes(), node -> !node.getSetAside().isEmpty())
                .forEach((id, node) ->
                        say(
                                "Node %s is rejoining after damage. Its former files in %s are not read.",
                                id, node.getSetAside()));
        advice.addAllFindings(cluster.obstacles());
        List<SurveyedGroup> failed = new ArrayList<>(groups);
        failed.removeIf(SurveyedGroup::isServed);
        failed.sort(Comparator.comparing(group -> !group.leaders().isEmpty()));
        String rival =
                cluster.nodes().values().stream()
                        .flatMap(node -> node.getRivalNodesList().stream())
                        .findFirst()
                        .orElse("");
        if (!cluster.obstacles().isEmpty()) {
            say("No advice is safe until that is fixed. docs/recover.md has the steps by hand.");
        } else if (groups.getFirst().members(null).isEmpty()) {
            say(
                    "This node does not know the members of group g1. Run this command on one of them.");
        } else if (!failed.isEmpty()) {
            recover(failed.getFirst());
        } else if (!rival.isEmpty()) {
            say("The catalog in group g1 lacks changes of the copy on %s.", rival);
            advice.addChoices(choices.rebuildCatalog(rival));
        } else if (groups.stream().noneMatch(group -> tend(group, group.complete()))) {
            String proviso =
                    groups.getFirst().areMembersInDoubt() ? ", if those are all members" : "";
            say("There is nothing to recover%s. `lattice status` checks everything else.", proviso);
        }
        if (advice.getUnreadNodesCount() > 0) {
            say(
                    "No step that empties a node or gives up a group is offered, because the data of %s could not be read or compared.",
                    AdviceText.list(advice.getUnreadNodesList()));
            say(
                    "%sOnly if you accept losing that data, run: %s",
                    cluster.nodes().keySet().containsAll(advice.getUnreadNodesList())
                            ? ""
                            : "If a node that does not respond has its disk but cannot start, run this command there too, and compare the tables. ",
                    choices.commands()
                            .recover(
                                    keep,
                                    Sets.union(without, Set.copyOf(advice.getUnreadNodesList()))));
        }
    }

    /// Returns whether a choice that discards data may be offered. Otherwise notes the nodes that prevent it.
    ///
    /// @param uncompared the nodes whose data the choice would discard, although it could not be compared
    private boolean mayDiscard(Set<String> uncompared) {
        Set<String> unread = new TreeSet<>(uncompared);
        groups.forEach(group -> unread.addAll(group.unread()));
        unread.removeAll(without);
        boolean allowed = unread.isEmpty();
        unread.addAll(advice.getUnreadNodesList());
        advice.clearUnreadNodes().addAllUnreadNodes(unread);
        return allowed;
    }

    @FormatMethod
    private void say(String format, Object... values) {
        advice.addFindings(String.format(format, values));
    }

    private void describe(SurveyedGroup group) {
        String name = group.name();
        advice.addAllCopies(CopyTable.rows(group));
        if (group.leaders().isEmpty()) {
            say("Group %s has no leader among the nodes that respond.", name);
        } else if (group.leaders().size() > 1) {
            say("Group %s has split into separate clusters that all take writes.", name);
        }
        group.leaders().forEach(it -> say("Group %s serves, and %s leads it.", name, it.name()));
        group.moved()
                .forEach((id, to) ->
                        say(
                                "Node %s has moved to %s, but the group still uses its old address.",
                                id, to));
        String self = group.cluster().self();
        Map<String, String> members = group.members(null);
        Sets.filter(
                        group.cluster().nodes().keySet(),
                        id -> !group.described(id).getDamage().isEmpty())
                .forEach(id ->
                        say(
                                "Node %s has damage in group %s: %s.",
                                id, name, group.described(id).getDamage()));
        Sets.filter(
                        members.keySet(),
                        id ->
                                group.isUnknown(id)
                                        && !group.isDamaged(id)
                                        && group.node(id).getRunning())
                .forEach(id ->
                        say(
                                "If %s does not open its data soon, stop it and run this command there.",
                                id));
        if (group.areMembersInDoubt()
                || (group.listed()
                        && group.layoutOn(self).containsKey(self)
                        && !members.containsKey(self))) {
            say(
                    "The known members are %s. If the cluster had others before a loss, or these addresses are outdated, run this command again with --members and the complete list.",
                    NodeCommands.members(members));
        }
    }

    /// Advises on a group in which no majority serves all known data.
    private void recover(SurveyedGroup group) {
        String name = group.name();
        DataCopy kept = group.copy(keep) != null ? group.copy(keep) : group.complete();
        if (kept == null && !group.copies().isEmpty()) {
            say(
                    "The copies of group %s differ, or cannot be compared, so you have to choose one.",
                    name);
            if (mayDiscard(Set.of())) {
                DataCopy.essential(group.copies()).forEach(copy -> offerPick(group, copy));
            } else {
                var _ = offerStart(group, null);
            }
            return;
        }
        if (kept == null) {
            say(
                    "No readable copy of group %s was found. docs/restore.md restores a snapshot, and docs/standby.md promotes a standby.",
                    name);
        } else if (!kept.name().equals(keep) && group.copies().size() > 1) {
            say(
                    "Of the copies of group %s that were read, %s has all that the others have. --keep chooses another.",
                    name, Losses.label(kept));
        }
        if (group.serving(kept) != null) {
            if (!tend(group, kept)) {
                say("A majority already serves that copy, so there is nothing to do.");
            }
            return;
        }
        suggestPromotion(group);
        if (!offerStart(group, kept)) {
            Rebuild plan = Rebuild.of(groups, group, kept);
            if (mayDiscard(plan.uncompared())) {
                offer(choices.rebuild(plan), plan.groups(), plan.stopped());
            }
        }
        if (!group.isFirst()
                && group.copies().stream().allMatch(DataCopy::isBackup)
                && mayDiscard(Set.of())) {
            advice.addChoices(choices.giveUp(group, kept));
        }
    }

    /// A damaged sole voter still leads, so it can give a learner the vote.
    private void suggestPromotion(SurveyedGroup group) {
        List<String> voters = group.layout().getVotersList();
        Set<String> learners =
                group.nodesWith(it ->
                        group.node(it.name()).getRunning()
                                && group.layout().containsAddresses(it.name()));
        if (voters.size() == 1
                && group.isDamaged(voters.getFirst())
                && group.node(voters.getFirst()).getRunning()
                && !learners.isEmpty()) {
            say(
                    "If you make the learner %s a voter of group %s (docs/change-members.md), %s can repair itself from it. That loses nothing.",
                    learners.iterator().next(), group.name(), voters.getFirst());
        }
    }

    /// Says what keeping one of several copies loses. The only step asks for the others.
    private void offerPick(SurveyedGroup group, DataCopy kept) {
        DataCopy leader = group.serving(kept);
        Set<String> others = group.nodesWith(copy -> !kept.contains(copy));
        others.addAll(Sets.filter(group.members(null).keySet(), group::isUnknown));
        Choice.Builder choice =
                leader != null
                        ? choices.keepServing(group, leader, others)
                        : choices.rebuild(Rebuild.of(groups, group, kept));
        choice.setCondition(Losses.label(kept) + " has the data that you want").clearSteps();
        advice.addChoices(
                choice.addSteps(
                        choices.steps()
                                .here(
                                        "print the steps",
                                        choices.commands()
                                                .recover(
                                                        kept.name(),
                                                        Sets.union(
                                                                without,
                                                                group.uncompared(kept))))));
    }

    /// Offers a choice, unless emptying its nodes would take another group's data with it.
    private void offer(Choice.Builder choice, List<SurveyedGroup> replaced, Set<String> emptied) {
        for (SurveyedGroup other : groups) {
            if (!replaced.contains(other) && !other.outlasts(emptied)) {
                say(
                        "\"%s\" is not offered, because it would cost group %s its majority. See \"Nodes in several groups\" in docs/recover.md.",
                        choice.getTitle(), other.name());
                return;
            }
        }
        advice.addChoices(choice);
    }

    /// Offers to empty some members of a group that serves, or only to claim its backup's location.
    private void offerToEmpty(
            SurveyedGroup group, DataCopy leader, Set<String> emptied, String condition) {
        if (emptied.isEmpty() || mayDiscard(Sets.intersection(emptied, group.uncompared(leader)))) {
            Choice.Builder choice = choices.keepServing(group, leader, emptied);
            offer(
                    condition.isEmpty() ? choice : choice.setCondition(condition),
                    List.of(group),
                    emptied);
        }
    }

    /// Offers to start the nodes that may make a majority. Returns true if they certainly do.
    private boolean offerStart(SurveyedGroup group, @Nullable DataCopy kept) {
        Set<String> logs = kept == null ? Set.of() : group.nodesWith(kept::isOfSameCluster);
        Set<String> able =
                Sets.filter(
                        Sets.difference(logs, group.moved().keySet()),
                        id -> !group.needsLeader(id));
        Set<String> unknown =
                Sets.filter(
                        group.members(kept).keySet(),
                        id -> group.isUnknown(id) && !group.needsLeader(id));
        Set<String> possible = Sets.union(able, unknown);
        Set<String> down = Sets.filter(possible, id -> !group.node(id).getRunning());
        boolean hasSource = !able.isEmpty() || !unknown.stream().allMatch(group::isDamaged);
        if (!group.leaders().isEmpty() || !group.isMajority(possible) || !hasSource) {
            return false;
        }
        if (down.isEmpty()) {
            say(
                    "A majority of group %s runs, and should elect a leader within a minute. Go on only if it does not, and read the nodes' logs first.",
                    group.name());
            return false;
        }
        boolean certain = able.containsAll(down) && group.isMajority(able);
        Choice.Builder choice = choices.start(down);
        if (!certain) {
            choice.setCondition(
                    "they still have their data, and it is not from an older disk image. Run this command on each of them to check");
        }
        advice.addChoices(
                choice.addAllLosses(
                        kept == null ? List.of() : new Losses(group, kept).with(Set.of())));
        return certain;
    }

    /// Advises on the members and the backup of a majority that serves a copy. Returns false if there is no need.
    private boolean tend(SurveyedGroup group, @Nullable DataCopy kept) {
        DataCopy leader = Objects.requireNonNull(group.serving(kept));
        Set<String> members = group.members(leader).keySet();
        Set<String> parted =
                group.nodesWith(
                        it -> !it.isOfSameCluster(leader) || Difference.of(it, leader).isCertain());
        Predicate<String> isEmptied =
                id ->
                        group.copy(id) == null
                                && !group.isUnknown(id)
                                && !group.isDamaged(id)
                                && !group.node(id).getRunning();
        Set<String> unusable =
                Sets.filter(members, id -> parted.contains(id) || isEmptied.test(id));
        Set<String> idle = Sets.difference(members, group.nodesWith(DataCopy::serves));
        String self = group.cluster().self();
        if (!group.moved().isEmpty() && !group.needsTakeOver(leader)) {
            // With a control plane, a member gets its new address by joining again.
            if (!choices.commands().controlPlane() || mayDiscard(Set.of())) {
                advice.addChoices(choices.announce(group));
            }
        } else if (!unusable.isEmpty() || group.needsTakeOver(leader)) {
            offerToEmpty(group, leader, unusable, "");
            Set<String> empty = Sets.filter(unusable, isEmptied::test);
            if (advice.getChoicesCount() == 0 && !empty.isEmpty()) {
                advice.addChoices(choices.start(empty));
            }
        } else if (!idle.isEmpty()) {
            offerToIdle(group, leader, idle.contains(self) ? Set.of(self) : idle);
        } else if (group.leaders().size() > 1) {
            say("Stop the nodes that are not members of the cluster that %s leads.", leader.name());
        } else if (group.copy(self) != null && !members.contains(self)) {
            say(
                    "This node is no longer a member of group %s. docs/change-members.md says how to add it again.",
                    group.name());
        } else {
            return false;
        }
        return true;
    }

    private void offerToIdle(SurveyedGroup group, DataCopy leader, Set<String> idle) {
        Set<String> down = Sets.filter(idle, id -> !group.node(id).getRunning());
        String condition = "it does not begin to serve by itself. Its log says what it waits for";
        if (!down.isEmpty() && down.stream().allMatch(group::isDamaged)) {
            advice.addChoices(
                    choices.start(down)
                            .setCondition(
                                    "it has not just refused to start. A node repairs a damaged store or log by itself if it can"));
            condition = "it refuses to start";
        } else if (!down.isEmpty()) {
            String unread =
                    down.stream().anyMatch(group::isUnknown)
                            ? ". If it has its disk, run this command there first"
                            : "";
            advice.addChoices(
                    choices.start(down)
                            .setCondition(
                                    "its data is intact, and is neither from an older disk image nor from before a recovery"
                                            + unread)
                            .addAllLosses(
                                    new Losses(group, leader)
                                            .with(unread.isEmpty() ? down : Set.of())));
            condition = "its data is lost, damaged or outdated in one of those ways" + unread;
        }
        offerToEmpty(group, leader, down.isEmpty() ? idle : down, condition);
    }
}
