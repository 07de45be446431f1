package io.lattice.cli.inspect;

import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Decides from the nodes' reports whether a node can be stopped. Each of its groups must keep a majority of voters that
/// may vote, have intact stores, and have caught up.
public final class StopCheck {
    private final List<NodeReport> reports;
    private final ClusterView view;

    StopCheck(List<Nodes.Answer<NodeReport>> answers) {
        this.reports = Nodes.values(answers);
        this.view = new ClusterSurvey(answers).view();
    }

    /// Asks the nodes.
    ///
    /// @throws IOException if the cluster refuses the call
    public static StopCheck of(Nodes nodes) throws IOException {
        return new StopCheck(nodes.reports());
    }

    /// Returns the ids of the known nodes, which are none if no node has reported.
    public List<String> nodes() {
        return view.getNodesList().stream().map(NodeView::getName).toList();
    }

    /// Returns whether the reports omit groups, because the caller is no administrator.
    public boolean isPartial() {
        return !reports.isEmpty()
                && reports.stream().allMatch(report -> report.getDiskBytes() == 0);
    }

    /// Says for each group why it cannot do without a node. The list is empty if the node can be stopped.
    public List<String> obstacles(String node) {
        if (reports.isEmpty()) {
            return List.of(view.getVerdict());
        }
        List<String> obstacles = new ArrayList<>();
        for (GroupReport group : view.getGroupsList()) {
            if (group.getMembersList().stream().anyMatch(member -> member.getNode().equals(node))) {
                obstacle(group, node).ifPresent(obstacles::add);
            }
        }
        return obstacles;
    }

    private Optional<String> obstacle(GroupReport group, String node) {
        if (!group.getConfirmed()) {
            return Optional.of("Group %s has no leader.".formatted(group.getName()));
        }
        Map<String, String> others = new TreeMap<>();
        int listed = 0;
        for (MemberReport member : group.getMembersList()) {
            listed += member.getListener() ? 0 : 1;
            if (!member.getNode().equals(node)) {
                others.put(member.getNode(), problem(group, member));
            }
        }
        return obstacle("Group " + group.getName(), Math.max(listed, group.getVoters()), others);
    }

    /// Says why too few voters remain, if that is so.
    ///
    /// @param subject begins the sentence
    /// @param others for each member that remains: why it does not count, or an empty string
    public static Optional<String> obstacle(
            String subject, int voters, Map<String, String> others) {
        List<String> problems = new ArrayList<>();
        others.forEach((member, problem) -> {
            if (!problem.isEmpty()) {
                problems.add(member + " " + problem);
            }
        });
        int healthy = others.size() - problems.size();
        if (healthy > voters / 2) {
            return Optional.empty();
        }
        if (voters == 1 && problems.isEmpty()) {
            return Optional.of(subject + " has no other voter.");
        }
        return Optional.of(
                "%s needs %d of its %d voters, and would keep only %d%s."
                        .formatted(
                                subject,
                                voters / 2 + 1,
                                voters,
                                healthy,
                                problems.isEmpty() ? "" : ": " + String.join(", ", problems)));
    }

    private String problem(GroupReport group, MemberReport member) {
        Optional<GroupReport> own =
                reports.stream()
                        .filter(report -> report.getNode().equals(member.getNode()))
                        .flatMap(report -> report.getGroupsList().stream())
                        .filter(report -> report.getName().equals(group.getName()))
                        .findFirst();
        if (!member.getResponds()) {
            return "does not respond";
        }
        if (member.getDamaged() || member.getSicknessCause().equals("damaged")) {
            return "has a damaged store";
        }
        if (member.getListener() || member.getWithheld()) {
            return "has no vote at present";
        }
        // A member confirms the leader only once it has applied all committed entries.
        return own.filter(GroupReport::getConfirmed).isPresent() ? "" : "has not caught up";
    }
}
