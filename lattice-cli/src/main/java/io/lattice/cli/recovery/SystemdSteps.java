package io.lattice.cli.recovery;

import static io.lattice.cli.recovery.Installation.step;

import com.google.common.collect.Lists;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.server.node.JoinSettings;
import io.lattice.server.node.SurveyedCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/// The steps for machines on which systemd runs `lattice start` or `bin/etcd`.
record SystemdSteps(SurveyedCluster cluster, NodeCommands commands) implements Installation {
    @Override
    public Step start(Set<String> nodes) {
        return step(nodes, "start the node", commands.service("start"));
    }

    @Override
    public List<Step> empty(Set<String> nodes, Map<String, String> firstGroup) {
        List<Step> steps = Lists.newArrayList(stop(nodes));
        steps.addAll(moveAside(nodes));
        steps.addAll(join(nodes, firstGroup, "existing"));
        return steps;
    }

    @Override
    public List<Step> rebuild(Rebuild plan) {
        Set<String> seeds = plan.seeds().keySet();
        Set<String> others = Sets.difference(plan.members(), seeds);
        List<Step> steps = Lists.newArrayList(stop(plan.stopped()));
        steps.addAll(moveAside(plan.point() == null ? Set.of() : seeds));
        seeds.forEach(seed -> steps.add(seed(plan, seed)));
        steps.addAll(join(seeds, plan.firstGroup(), "existing"));
        steps.addAll(announce(plan, seeds));
        for (String seed : others.isEmpty() ? Set.<String>of() : seeds) {
            String text =
                    "repeat this command%s until it says that %s leads, and go on here whatever it advises"
                            .formatted(ownOptions(seed), seed);
            steps.add(step(Set.of(seed), text, "lattice recover " + commands.node()));
        }
        steps.addAll(moveAside(others));
        boolean bootstraps = seeds.isEmpty() && plan.groups().getFirst().isFirst();
        steps.addAll(join(others, plan.firstGroup(), bootstraps ? "new" : "existing"));
        steps.addAll(announce(plan, others));
        return steps;
    }

    private Step seed(Rebuild plan, String node) {
        SavedCluster point = plan.point();
        if (point != null) {
            String[] lines =
                    commands.restore(pathsOf(node), point, plan.seeds().get(node), plan.bump());
            return step(Set.of(node), "restore the data" + adaptation(node), lines);
        }
        boolean changes =
                plan.groups().stream()
                        .anyMatch(
                                it -> it.listed() && !it.layoutOn(node).equals(plan.firstGroup()));
        String force =
                commands.force(
                        plan.bump(), plan.keepsCorrupt(), changes ? plan.firstGroup() : Map.of());
        return step(Set.of(node), "make the node the only voter" + ownOptions(node), force);
    }

    /// Returns the step that gives new addresses to a catalog or a manifest, if there are any.
    private List<Step> announce(Rebuild plan, Set<String> nodes) {
        Map<String, String> moved = new TreeMap<>();
        plan.groups().stream()
                .filter(group -> !group.listed())
                .forEach(
                        group -> moved.putAll(cluster.movedFrom(group.layout().getAddressesMap())));
        moved.keySet().retainAll(nodes);
        return moved.isEmpty() ? List.of() : List.of(commands.announce(moved));
    }

    @Override
    public Step administer(String text, String... lines) {
        return step(Set.of(), text, lines);
    }

    @Override
    public Step here(String text, String command) {
        return step(Set.of(cluster.self()), text, command);
    }

    private Step stop(Set<String> nodes) {
        return step(nodes, "stop the node if it runs", commands.service("stop"));
    }

    private List<Step> moveAside(Set<String> nodes) {
        String text = "move any old data aside";
        return merged(
                nodes, id -> administer(text + adaptation(id), commands.moveAside(pathsOf(id))));
    }

    /// The settings of a node's first start may list too few members, so each step has the complete ones.
    private List<Step> join(Set<String> nodes, Map<String, String> first, String state) {
        String member = commands.joining().text(first, first.size() == 1 ? "new" : state);
        return merged(
                nodes,
                id -> {
                    String settings =
                            first.containsKey(id) ? member : JoinSettings.ofOutsider(first);
                    String text =
                            "start the node" + (commands.controlPlane() ? "" : " with " + settings);
                    return administer(text, commands.service("start"));
                });
    }

    /// Returns one step for all nodes that need the same.
    private static List<Step> merged(Set<String> nodes, Function<String, Step> stepOf) {
        return Multimaps.index(new TreeSet<>(nodes), stepOf::apply).asMap().entrySet().stream()
                .map(same -> same.getKey().toBuilder().addAllNodes(same.getValue()).build())
                .toList();
    }

    private NodeSurvey pathsOf(String node) {
        return cluster.node(cluster.nodes().containsKey(node) ? node : cluster.self());
    }

    private String adaptation(String node) {
        return cluster.nodes().containsKey(node)
                ? ""
                : ". These are the paths of "
                        + cluster.self()
                        + ", so first put in each node's own";
    }

    private String ownOptions(String node) {
        return commands.etcd() && !node.equals(cluster.self())
                ? " (with that node's own options of etcd)"
                : "";
    }
}
