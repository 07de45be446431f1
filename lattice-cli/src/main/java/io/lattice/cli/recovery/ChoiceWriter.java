package io.lattice.cli.recovery;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cli.terminal.ShellText;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.server.recovery.DataCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Writes out each way to recover: its condition, what it loses, and its steps.
///
/// @param unreadBackup whether the nodes have a backup that could not be compared
record ChoiceWriter(
        List<SurveyedGroup> groups,
        NodeCommands commands,
        Installation steps,
        boolean unreadBackup) {
    private static final String UNREAD =
            "any changes that only the backup has, which could not be compared. Certificates whose revocation is recorded only in the backup are accepted until the nodes can read it";
    private static final String NEW_LOCATION =
            "set backup.to to an empty location, because nodes without data do not create a cluster while their location has a backup or cannot be read";

    private static Choice.Builder choice(Kind kind, String title) {
        return Choice.newBuilder().setKind(kind).setTitle(title);
    }

    Choice.Builder start(Set<String> nodes) {
        return choice(Kind.START, "Start " + AdviceText.list(new TreeSet<>(nodes)))
                .addSteps(steps.start(nodes));
    }

    /// Keeps the data that a majority serves. Some nodes are emptied and join it.
    Choice.Builder keepServing(SurveyedGroup group, DataCopy leader, Set<String> emptied) {
        Choice.Builder choice =
                choice(
                        Kind.REPLACE_DISK,
                        "Let " + AdviceText.list(emptied) + " fetch the data from the leader");
        choice.addAllLosses(new Losses(group, leader).with(emptied));
        if (!emptied.isEmpty()) {
            SurveyedGroup first = groups.getFirst();
            choice.addAllSteps(
                    steps.empty(
                            emptied, first.members(group.isFirst() ? leader : first.complete())));
        }
        if (group.needsTakeOver(leader) || !group.isServed()) {
            choice.setTitle(
                    "Keep the present data of "
                            + AdviceText.list(
                                    Sets.difference(
                                            group.nodesWith(leader::isOfSameCluster), emptied)));
        }
        if (group.needsTakeOver(leader)) {
            choice.setKind(Kind.TAKE_OVER).addSteps(backUp(true));
            choice.setCondition(
                    "this cluster is not a copy for a restore drill, and no other cluster needs this backup");
            choice.addAllLosses(unreadBackup ? List.of(UNREAD) : List.of());
        }
        return choice;
    }

    Choice.Builder rebuild(Rebuild plan) {
        String names =
                AdviceText.list(Lists.transform(plan.groups(), group -> "group " + group.name()));
        DataCopy kept = plan.kept();
        Choice.Builder choice = choice(Kind.GIVE_UP, "Begin " + names + " again without data");
        if (kept != null && kept.isBackup()) {
            String what = plan.groups().size() == groups.size() ? "the cluster" : names;
            choice = choice(Kind.RESTORE, "Restore " + what + " from " + Losses.label(kept));
        } else if (kept != null) {
            choice = choice(Kind.FORCE, "Force " + names + " from the copy on " + kept.name());
        }
        if (kept == null
                && plan.groups().getFirst().isFirst()
                && (unreadBackup || !groups.getFirst().saved().isEmpty())) {
            choice.addSteps(Installation.step(plan.members(), NEW_LOCATION));
        }
        choice.setCondition(condition(plan)).addAllSteps(steps.rebuild(plan));
        choice.addAllLosses(plan.losses()).addAllLosses(unreadBackup ? List.of(UNREAD) : List.of());
        if (kept != null && (plan.needsTakeOver() || !groups.getFirst().saved().isEmpty())) {
            choice.addSteps(backUp(plan.needsTakeOver()));
        }
        return choice;
    }

    private static String condition(Rebuild plan) {
        List<String> conditions = new ArrayList<>();
        SurveyedGroup group = plan.groups().getFirst();
        if (group.areMembersInDoubt()) {
            conditions.add(
                    "the list of the members above is complete, so that no other node runs with this data");
        }
        Set<String> unknown = Sets.filter(plan.stopped(), group::isUnknown);
        if (!unknown.isEmpty()) {
            conditions.add(
                    "the data of "
                            + AdviceText.list(unknown)
                            + " is lost for good, or is no newer. On a node that has its disk, run this command first");
        }
        return String.join(", and ", conditions);
    }

    private Step backUp(boolean takesOver) {
        return takesOver
                ? steps.administer(
                        "claim the backup's location, which deletes nothing in it",
                        "lattice backup now --take-over")
                : steps.administer("back the recovered data up", "lattice backup now");
    }

    Choice.Builder announce(SurveyedGroup group) {
        Map<String, String> moved = group.moved();
        Choice.Builder choice =
                choice(
                        Kind.NEW_ADDRESS,
                        "Tell the cluster the new address of " + AdviceText.list(moved.keySet()));
        if (commands.controlPlane()) {
            // A member gets the manifest's address only when it joins.
            return choice.addSteps(commands.announce(moved))
                    .addAllSteps(steps.empty(moved.keySet(), Map.of()));
        }
        choice.addSteps(steps.start(moved.keySet()));
        Map<String, String> inOthers =
                Maps.filterKeys(moved, id -> groupsOf(id).anyMatch(other -> !other.isFirst()));
        if (!inOthers.isEmpty()) {
            choice.addSteps(commands.announce(inOthers));
        }
        return group.isFirst() ? choice.addSteps(NodeCommands.update(moved)) : choice;
    }

    private Stream<SurveyedGroup> groupsOf(String node) {
        return groups.stream().filter(group -> group.members(null).containsKey(node));
    }

    Choice.Builder giveUp(SurveyedGroup group, @Nullable DataCopy saved) {
        Rebuild plan = new Rebuild(List.of(group), saved, Map.of());
        List<String> lines = new ArrayList<>();
        lines.add("lattice group remove " + ShellText.quote(group.name()) + " --lost --yes");
        SavedCluster point = plan.point();
        if (point != null) {
            point.in(group.name())
                    .keySet()
                    .forEach(it -> lines.add(commands.restoreInto(it, point)));
        }
        Sets.filter(plan.members(), id -> groupsOf(id).count() == 1)
                .forEach(id -> lines.add("lattice node remove " + ShellText.quote(id)));
        String title =
                "Give group " + group.name() + " up, and move its tenants to the other groups";
        return choice(Kind.GIVE_UP, title)
                .setCondition(
                        "its data is lost for good, and its nodes never start with their old disks")
                .addAllLosses(plan.losses())
                .addSteps(
                        steps.administer(
                                "remove the group and its nodes", lines.toArray(String[]::new)));
    }

    Choice.Builder rebuildCatalog(String node) {
        String command = "lattice catalog rebuild --yes --from-node " + ShellText.quote(node);
        return choice(Kind.REBUILD_CATALOG, "Take the catalog from " + node)
                .setCondition(node + " is not left over from a former cluster")
                .addLosses(
                        "any changes of the catalog that only group g1 has, apart from revocations")
                .addSteps(steps.administer("rebuild it through a node of g1", command));
    }
}
