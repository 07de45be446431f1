package io.lattice.cli.inspect;

import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.Finding;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.inspect.DiskReport;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.LinkReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.TenantReport;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Joins the reports of all nodes into one view of the cluster.
public final class ClusterSurvey {
    /// A cause of sickness may explain those after it, which the node shows in other groups.
    private static final List<String> CAUSES =
            List.of("damaged", "starved", "slow_disk", "unreachable", "cut_off", "lagging");

    private final List<Nodes.Answer<NodeReport>> answers;
    private final SortedMap<String, NodeView.Builder> nodes = new TreeMap<>();
    private final SortedMap<String, GroupReport> groups = new TreeMap<>();
    private final Map<String, TenantReport> tenants = new TreeMap<>();

    ClusterSurvey(List<Nodes.Answer<NodeReport>> answers) {
        this.answers = answers;
    }

    /// Asks the nodes, and judges what they report.
    ///
    /// @throws IOException if the cluster refuses the call
    public static ClusterView of(Nodes nodes) throws IOException {
        return new ClusterSurvey(nodes.reports()).view();
    }

    ClusterView view() {
        ClusterView.Builder view = ClusterView.newBuilder();
        for (Nodes.Answer<NodeReport> answer : answers) {
            if (answer.value() != null) {
                view.setCluster(answer.value().getCluster()).setTenant(answer.value().getTenant());
                add(answer.route(), answer.value());
            }
        }
        for (Nodes.Answer<NodeReport> answer : answers) {
            NodeView.Builder node = nodes.get(answer.node());
            if (node != null && node.getEndpoint().isEmpty()) {
                node.setEndpoint(answer.route().describe());
            }
        }
        Nodes.values(answers).stream()
                .flatMap(report -> report.getOtherGroupsList().stream())
                .sorted(Comparator.comparing(group -> !group.getConfirmed()))
                .forEach(group -> groups.putIfAbsent(group.getName(), group));
        groups.values().forEach(this::addRoles);
        groups.values().forEach(this::addDamage);
        Nodes.values(answers).forEach(this::addHistoryShares);
        nodes.values().forEach(view::addNodes);
        view.addAllGroups(groups.values()).addAllTenants(ordered(view.getTenant()));
        List<Finding> findings = Findings.of(view, answers);
        return view.addAllFindings(findings)
                .setHealthy(
                        findings.stream()
                                .noneMatch(finding ->
                                        finding.getProblem() || !finding.getAlert().isEmpty()))
                .setVerdict(verdict(findings))
                .build();
    }

    /// Returns the tenants by name, but the caller's own first, and then those with an alarm.
    private List<TenantReport> ordered(String own) {
        return tenants.values().stream()
                .sorted(
                        Comparator.comparing((TenantReport tenant) -> !tenant.getName().equals(own))
                                .thenComparing(tenant -> tenant.getAlarmsCount() == 0))
                .toList();
    }

    private static String verdict(List<Finding> findings) {
        if (findings.isEmpty()) {
            return "The cluster is healthy.";
        }
        return findings.getFirst().getProblem()
                ? findings.getFirst().getText()
                : "The cluster works, but needs attention.";
    }

    private NodeView.Builder node(String name) {
        return nodes.computeIfAbsent(name, _ -> NodeView.newBuilder().setName(name));
    }

    /// Returns a node's disks. An older node reports only one.
    static List<DiskReport> disks(NodeReport report) {
        return report.getVitals().getDisksCount() > 0
                ? report.getVitals().getDisksList()
                : List.of(
                        DiskReport.newBuilder()
                                .setDirectory("data_dir")
                                .setBytes(report.getDiskBytes())
                                .setFreeBytes(report.getFreeBytes())
                                .build());
    }

    private void add(Nodes.Route route, NodeReport report) {
        DiskReport fullest =
                Collections.min(disks(report), Comparator.comparingLong(DiskReport::getFreeBytes));
        NodeView.Builder own =
                node(report.getNode())
                        .setState(NodeView.State.UP)
                        .setEndpoint(route.describe())
                        .setVersion(report.getVersion())
                        .setDiskBytes(fullest.getBytes())
                        .setFreeBytes(fullest.getFreeBytes());
        report.getVitals().getLinksList().stream()
                .mapToLong(LinkReport::getFastestMicros)
                .min()
                .ifPresent(own::setRoundTripMicros);
        for (MemberReport member : Nodes.membersOf(report)) {
            NodeView.Builder node = node(member.getNode());
            node.setSilentSeconds(Math.max(node.getSilentSeconds(), member.getSilentSeconds()));
            if (!member.getSickness().isEmpty()
                    && (node.getSickness().isEmpty()
                            || CAUSES.indexOf(member.getSicknessCause())
                                    < CAUSES.indexOf(node.getSicknessCause()))) {
                node.setSicknessCause(member.getSicknessCause())
                        .setSickness(member.getSickness())
                        .setRepair(member.getRepair());
            }
            if (member.getResponds() && node.getState() == NodeView.State.DOWN) {
                node.setState(NodeView.State.HEARD);
            }
        }
        for (GroupReport group : report.getGroupsList()) {
            GroupReport known = groups.get(group.getName());
            if (known == null
                    || (group.getConfirmed()
                            && (!known.getConfirmed()
                                    || group.getLeader().equals(report.getNode())))) {
                groups.put(group.getName(), group);
            }
        }
        for (TenantReport tenant : report.getTenantsList()) {
            // The leader's quota is the one that raises the alarm.
            boolean leads =
                    report.getGroupsList().stream()
                            .anyMatch(group ->
                                    group.getName().equals(tenant.getGroup())
                                            && group.getLeader().equals(report.getNode()));
            tenants.merge(
                    tenant.getName(),
                    tenant,
                    (one, other) ->
                            other.getRevision() > one.getRevision()
                                            || (leads && other.getRevision() == one.getRevision())
                                    ? other
                                    : one);
        }
    }

    /// Only a leader measures the history, and a follower may have reported a later revision.
    private void addHistoryShares(NodeReport report) {
        report.getTenantsList().stream()
                .filter(TenantReport::hasHistoryPercent)
                .forEach(measured ->
                        tenants.computeIfPresent(
                                measured.getName(),
                                (_, shown) ->
                                        shown.toBuilder()
                                                .setHistoryPercent(measured.getHistoryPercent())
                                                .build()));
    }

    /// A member may say that it is damaged before any health report does, or without one.
    private void addDamage(GroupReport group) {
        for (MemberReport member : group.getMembersList()) {
            NodeView.Builder node = node(member.getNode());
            if (member.getDamaged() && !node.getSicknessCause().equals("damaged")) {
                node.setSicknessCause("damaged")
                        .setSickness("it says so in group " + group.getName())
                        .setRepair("unknown");
            }
        }
    }

    private void addRoles(GroupReport group) {
        for (MemberReport member : group.getMembersList()) {
            boolean leads = group.getConfirmed() && member.getNode().equals(group.getLeader());
            NodeView.Builder node = node(member.getNode());
            node.addRoles(
                            group.getName()
                                    + (leads
                                            ? " leader"
                                            : member.getListener() ? " listener" : " voter"))
                    .setLagEntries(Math.max(node.getLagEntries(), member.getLagEntries()))
                    .setLagUnknown(
                            node.getLagUnknown()
                                    || !group.getConfirmed()
                                    || !(member.hasLagEntries() || member.getResponds()));
        }
    }
}
