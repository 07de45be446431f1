package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.node.SurveyedCluster;
import io.lattice.server.time.Moments;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Writes out each way to recover: its condition, what it loses, and its steps.
record Procedures(
        SurveyedCluster cluster,
        List<SurveyedGroup> groups,
        List<SavedCluster> saved,
        NodeCommands commands) {
    /// The number of revisions that clients may have seen beyond every surviving copy.
    private static final long MARGIN = 1_000_000_000;

    Choice start(Set<String> nodes, String condition, List<String> losses) {
        return choice(Choice.Kind.START, "Start " + Phrases.list(nodes), condition)
                .addAllLosses(losses)
                .addSteps(startStep(nodes))
                .build();
    }

    Choice replaceDisks(Set<String> nodes, String condition, List<String> losses) {
        return choice(
                        Choice.Kind.REPLACE_DISK,
                        "Let %s fetch the data from the leader".formatted(Phrases.list(nodes)),
                        condition)
                .addAllLosses(losses)
                .addSteps(stopStep(nodes))
                .addAllSteps(moveAside(nodes))
                .addSteps(joinStep(nodes))
                .build();
    }

    Choice announce(SurveyedGroup group, Set<String> nodes) {
        Choice.Builder choice =
                choice(
                        Choice.Kind.NEW_ADDRESS,
                        "Tell the cluster the new address of " + Phrases.list(nodes),
                        "");
        if (commands.controlPlane()) {
            // A member gets the manifest's address only when it joins.
            return choice.addSteps(addressStep(group, nodes))
                    .addAllSteps(replaceDisks(nodes, "", List.of()).getStepsList())
                    .build();
        }
        choice.addSteps(startStep(nodes));
        Set<String> inOthers =
                Sets.intersection(
                        nodes,
                        membersOf(groups.stream().filter(other -> !other.isFirst()).toList()));
        if (!inOthers.isEmpty()) {
            choice.addSteps(addressStep(group, inOthers));
        }
        if (!group.isFirst()) {
            return choice.build();
        }
        Step.Builder update = Step.newBuilder().setText("announce the address");
        for (String node : nodes) {
            update.addCommands(
                    "etcdctl member list | awk -F', ' -v n=%s -v a=%s '$3 == n { sub(\"//.*\", \"//\" a, $4); print $1, \"--peer-urls=\" $4 }' | xargs etcdctl member update"
                            .formatted(
                                    NodeCommands.quote(node),
                                    NodeCommands.quote(group.addressOf(node))));
        }
        return choice.addSteps(update).build();
    }

    private Step addressStep(SurveyedGroup group, Set<String> nodes) {
        if (commands.controlPlane()) {
            return step(
                    Set.of(),
                    "put the new address of %s into the manifest, and apply it as in docs/control-plane.md"
                            .formatted(Phrases.list(nodes)),
                    List.of());
        }
        return Step.newBuilder()
                .setText("announce the address once the node runs")
                .addAllCommands(
                        Iterables.transform(
                                nodes,
                                node ->
                                        "lattice node add %s %s"
                                                .formatted(
                                                        NodeCommands.quote(node),
                                                        NodeCommands.quote(group.addressOf(node)))))
                .build();
    }

    /// Forces some groups, of which the first is the one that needs it.
    Choice force(List<SurveyedGroup> forced, String survivor) {
        Set<String> all = membersOf(forced);
        Set<String> others = Sets.difference(all, Set.of(survivor));
        Set<String> kept = Set.of(survivor);
        Choice.Builder choice =
                choice(
                        Choice.Kind.FORCE,
                        "Force %s from the copy on %s".formatted(names(forced), survivor),
                        lostForGood(forced));
        forced.forEach(group -> choice.addAllLosses(lostByForce(group, survivor)));
        long bump =
                choice.getLossesCount() == 0
                        ? 0
                        : bump(
                                forced,
                                group ->
                                        Maps.transformValues(
                                                group.copyOf(survivor).getTenantsMap(),
                                                TenantData::getRevision));
        String options =
                commands.etcd() && !survivor.equals(cluster.self())
                        ? ", with that node's own options of etcd"
                        : "";
        choice.addSteps(stopStep(all))
                .addSteps(
                        step(
                                kept,
                                "make the node the only voter" + options,
                                List.of(commands.force(bump))))
                .addSteps(startStep(kept));
        addAddressSteps(choice, forced, kept);
        if (!others.isEmpty()) {
            choice.addSteps(
                            step(
                                    kept,
                                    "repeat this command%s until it says that %s leads, and go on here whatever it advises"
                                            .formatted(
                                                    options.isEmpty() ? "" : options + ",",
                                                    survivor),
                                    List.of("lattice recover " + commands.node())))
                    .addAllSteps(moveAside(others))
                    .addSteps(joinStep(others));
            addAddressSteps(choice, forced, others);
        }
        return choice.build();
    }

    private void addAddressSteps(
            Choice.Builder choice, List<SurveyedGroup> changed, Set<String> nodes) {
        for (SurveyedGroup group : changed) {
            Set<String> moved =
                    Sets.intersection(
                            nodes,
                            group.members(node ->
                                    !node.getRaftAddress()
                                            .equals(
                                                    group.layout()
                                                            .getAddressesOrThrow(
                                                                    node.getNodeId()))));
            if ((commands.controlPlane() || !group.isFirst()) && !moved.isEmpty()) {
                choice.addSteps(addressStep(group, moved));
            }
        }
    }

    private List<String> lostByForce(SurveyedGroup group, String survivor) {
        List<String> losses = new ArrayList<>(hidden(group, survivor));
        for (String other : group.newest()) {
            if (!group.sharingLogOf(survivor).contains(other)
                    || SurveyedGroup.BY_AGE.compare(group.copyOf(other), group.copyOf(survivor))
                            > 0) {
                losses.add(onlyOn(other, group.copyOf(other).getTenantsMap()));
            }
        }

        for (SavedCluster point : saved) {
            Set<String> tenants = point.savedAgainAfter(group.copyOf(survivor));
            if (!tenants.isEmpty()) {
                losses.add(
                        "any changes to the users and roles of %s that were saved after %s had stopped. The backup then waits for a take-over"
                                .formatted(Phrases.list(tenants), survivor));
            }
        }
        // The newest of a majority's logs has every committed entry.
        if (!group.isMajority(group.sharingLogOf(survivor))) {
            losses.add(
                    "any last writes to group %s that had not reached %s"
                            .formatted(group.name(), survivor));
        }
        return losses;
    }

    /// Names the saved changes that a node's copy lacks.
    List<String> hidden(SurveyedGroup group, String node) {
        return saved.stream()
                .map(point -> point.missingIn(group.name(), group.copyOf(node)))
                .filter(missing -> !missing.isEmpty())
                .map(missing -> "the changes that only the backup has: " + Phrases.saved(missing))
                .distinct()
                .toList();
    }

    static String onlyOn(String node, Map<String, TenantData> tenants) {
        return tenants.values().stream().anyMatch(Phrases::isWritten)
                ? "any changes that only %s has: %s".formatted(node, Phrases.stored(tenants))
                : "any users and leases that only %s has; it has no keys".formatted(node);
    }

    Choice restore(List<SurveyedGroup> restored, SavedCluster point) {
        Set<String> all = membersOf(restored);
        Choice.Builder choice =
                choice(
                        Choice.Kind.RESTORE,
                        "Restore %s from %s"
                                .formatted(
                                        restored.size() == groups.size()
                                                ? "the cluster"
                                                : names(restored),
                                        nameOf(point)),
                        lostForGood(restored));
        restored.forEach(group -> choice.addAllLosses(lostByRestore(group, point)));
        choice.addAllLosses(unrestorable(point));
        String skipped =
                point.failures().isEmpty()
                        ? ""
                        : " --skip-tenant "
                                + NodeCommands.quote(String.join(",", point.failures().keySet()));
        long bump =
                bump(
                        restored,
                        group ->
                                Maps.transformValues(
                                        point.in(group.name()), SavedCluster.Tenant::revision));
        Function<String, List<String>> restore =
                node -> {
                    String hosted =
                            restored.stream()
                                    .filter(group ->
                                            group.members().contains(node)
                                                    && !point.in(group.name()).isEmpty())
                                    .map(SurveyedGroup::name)
                                    .collect(Collectors.joining(","));
                    return hosted.isEmpty()
                            ? List.of()
                            : commands.restore(
                                    pathsOf(node),
                                    point.options()
                                            + skipped
                                            + " --group "
                                            + NodeCommands.quote(hosted),
                                    bump);
                };
        choice.addSteps(stopStep(all))
                .addAllSteps(moveAside(all))
                .addAllSteps(steps(all, "restore the data", restore))
                .addSteps(startStep(all));
        addAddressSteps(choice, restored, all);
        return choice.build();
    }

    String nameOf(SavedCluster point) {
        return saved.size() == 1
                ? "the backup"
                : "history %d of the backup".formatted(saved.indexOf(point) + 1);
    }

    private List<String> lostByRestore(SurveyedGroup group, SavedCluster point) {
        List<String> losses = new ArrayList<>();
        for (String node : group.newest()) {
            Map<String, TenantData> unsaved = point.unsavedIn(group.copyOf(node));
            if (!unsaved.isEmpty()) {
                losses.add(onlyOn(node, unsaved));
            }
        }
        for (SavedCluster other : saved) {
            Map<String, SavedCluster.Tenant> differing =
                    Maps.filterValues(
                            other.in(group.name()),
                            tenant -> !point.tenants().containsValue(tenant));
            if (!differing.isEmpty()) {
                losses.add(
                        "any changes that only %s has: %s"
                                .formatted(nameOf(other), Phrases.saved(differing)));
            }
        }
        losses.add(
                point.in(group.name()).values().stream()
                        .map(SavedCluster.Tenant::coveredSecond)
                        .min(Comparator.naturalOrder())
                        .map(second ->
                                "any writes to group %s that were not saved; all before %s were"
                                        .formatted(group.name(), Moments.format(second)))
                        .orElse(everything(group)));
        return losses;
    }

    private static List<String> unrestorable(SavedCluster point) {
        return point.failures().keySet().stream()
                .map(name ->
                        (name.equals(StandaloneManifest.CATALOG)
                                        ? "the catalog with all tenants' settings, the revocations and any closing"
                                        : "the saved data of tenant " + name)
                                + ", which cannot be restored")
                .toList();
    }

    private static String everything(SurveyedGroup group) {
        return "all data of group " + group.name();
    }

    Choice giveUp(SurveyedGroup group) {
        Choice.Builder choice =
                choice(
                        Choice.Kind.GIVE_UP,
                        "Give group %s up, and move its tenants to the other groups"
                                .formatted(group.name()),
                        "its data is lost for good, and its nodes never start with their old disks");
        List<String> lines =
                new ArrayList<>(
                        List.of(
                                "lattice group remove %s --lost --yes"
                                        .formatted(NodeCommands.quote(group.name()))));
        if (saved.isEmpty()) {
            choice.addLosses(everything(group));
        } else {
            SavedCluster point = saved.getFirst();
            choice.addAllLosses(lostByRestore(group, point)).addAllLosses(unrestorable(point));
            point.in(group.name())
                    .keySet()
                    .forEach(tenant ->
                            lines.add(commands.restoreInto(tenant, point.options(), MARGIN)));
        }
        Sets.difference(
                        group.members(),
                        membersOf(groups.stream().filter(other -> !other.equals(group)).toList()))
                .forEach(node -> lines.add("lattice node remove " + NodeCommands.quote(node)));
        return choice.addSteps(step(Set.of(), "remove the group and its nodes", lines)).build();
    }

    Choice takeOver() {
        Choice.Builder choice =
                choice(
                        Choice.Kind.TAKE_OVER,
                        "Keep the present data, and back it up",
                        "this cluster is no drill, and no other cluster needs this backup");
        for (SurveyedGroup group : groups) {
            String leader = group.leader();
            if (leader != null && !group.isSettled()) {
                choice.addAllLosses(hidden(group, leader));
            }
        }
        return choice.addSteps(
                        step(
                                Set.of(),
                                "take the backup over, which deletes nothing in it",
                                List.of("lattice backup now --take-over")))
                .build();
    }

    Choice rebuildCatalog(String node) {
        return choice(
                        Choice.Kind.REBUILD_CATALOG,
                        "Take the catalog from " + node,
                        node + " is not left over from a former cluster")
                .addLosses(
                        "any changes of the catalog that only group g1 has, apart from revocations")
                .addSteps(
                        step(
                                Set.of(),
                                "rebuild it through a node of g1",
                                List.of(
                                        "lattice catalog rebuild --yes --from-node "
                                                + NodeCommands.quote(node))))
                .build();
    }

    /// Returns an amount that raises the kept revisions well above all others that are known.
    private long bump(
            List<SurveyedGroup> changed, Function<SurveyedGroup, Map<String, Long>> kept) {
        long gap = 0;
        for (SurveyedGroup group : changed) {
            for (Map.Entry<String, Long> tenant : kept.apply(group).entrySet()) {
                gap = Math.max(gap, highestRevision(group, tenant.getKey()) - tenant.getValue());
            }
        }
        // A round number is the same for all nodes, whichever of them has given the advice.
        return (1 + (gap + MARGIN / 2) / MARGIN) * MARGIN;
    }

    private long highestRevision(SurveyedGroup group, String tenant) {
        return LongStream.concat(
                        saved.stream()
                                .flatMap(point -> Stream.ofNullable(point.tenants().get(tenant)))
                                .mapToLong(SavedCluster.Tenant::highestRevision),
                        group.holders().stream()
                                .mapToLong(node ->
                                        group.copyOf(node)
                                                .getTenantsOrDefault(
                                                        tenant, TenantData.getDefaultInstance())
                                                .getRevision()))
                .max()
                .orElse(0);
    }

    static Set<String> membersOf(List<SurveyedGroup> some) {
        return some.stream()
                .flatMap(group -> group.members().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String names(List<SurveyedGroup> some) {
        return Phrases.list(Lists.transform(some, group -> "group " + group.name()));
    }

    private static String lostForGood(List<SurveyedGroup> some) {
        Set<String> unknown = new TreeSet<>();
        some.forEach(group -> unknown.addAll(group.unknown()));
        SurveyedGroup group = some.getFirst();
        if (group.isFirst()
                && group.members().size() == 1
                && group.holders().isEmpty()
                && unknown.isEmpty()) {
            return "group g1 had no other member. If it had, add those to this node's peers, and run this command again";
        }
        return unknown.isEmpty()
                ? ""
                : "the data of %s is lost for good, or is older".formatted(Phrases.list(unknown));
    }

    private static Choice.Builder choice(Choice.Kind kind, String title, String condition) {
        return Choice.newBuilder().setKind(kind).setTitle(title).setCondition(condition);
    }

    private Step startStep(Set<String> nodes) {
        return step(nodes, "start the node", List.of(commands.service("start")));
    }

    private Step joinStep(Set<String> nodes) {
        SurveyedGroup first = groups.getFirst();
        boolean listsPeers = !commands.controlPlane() && first.members().containsAll(nodes);
        String settings = commands.joining().text(Maps.toMap(first.members(), first::addressOf));
        return step(
                nodes,
                "start the node"
                        + (listsPeers
                                ? " with " + settings
                                : ", whose configuration must name other nodes"),
                List.of(commands.service("start")));
    }

    private Step stopStep(Set<String> nodes) {
        return step(nodes, "stop the node if it runs", List.of(commands.service("stop")));
    }

    private List<Step> moveAside(Set<String> nodes) {
        return steps(nodes, "move any old data aside", node -> commands.moveAside(pathsOf(node)));
    }

    private NodeSurvey pathsOf(String node) {
        return cluster.nodes()
                .getOrDefault(node, Objects.requireNonNull(cluster.nodes().get(cluster.self())));
    }

    /// Returns one step for all nodes that need the same commands.
    private List<Step> steps(Set<String> nodes, String text, Function<String, List<String>> lines) {
        return Multimaps.index(nodes, lines::apply).asMap().entrySet().stream()
                .filter(same -> !same.getKey().isEmpty())
                .map(same ->
                        step(same.getValue(), text + adaptation(same.getValue()), same.getKey()))
                .toList();
    }

    private String adaptation(Collection<String> nodes) {
        return cluster.nodes().keySet().containsAll(nodes)
                ? ""
                : ". These are the paths of %s, so first put in each node's own"
                        .formatted(cluster.self());
    }

    private static Step step(Collection<String> nodes, String text, List<String> lines) {
        return Step.newBuilder()
                .addAllNodes(new TreeSet<>(nodes))
                .setText(text)
                .addAllCommands(lines)
                .build();
    }
}
