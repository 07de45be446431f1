package io.lattice.cli.inspect;

import io.grpc.Status;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.RestrictionText;
import io.lattice.cli.terminal.ShellText;
import io.lattice.cli.terminal.Table;
import io.lattice.cp.cache.CacheState;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.admin.RestrictionStatus;
import io.lattice.proto.console.ClusterViewOrBuilder;
import io.lattice.proto.console.Finding;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.UnstartedMember;
import io.lattice.raft.RefusalCause;
import io.lattice.server.time.Durations;
import io.lattice.statemachine.txn.Refusal;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Judges the view of a cluster: what is wrong, and what to do about it.
final class Findings {
    private static final long LAG_ENTRIES_MAX = 5_000;

    private final ClusterViewOrBuilder view;
    private final FindingList findings = new FindingList();
    private final DamageFindings damage = new DamageFindings(findings);
    private final Set<String> down = new TreeSet<>();

    private Findings(ClusterViewOrBuilder view) {
        this.view = view;
        view.getNodesList().stream()
                .filter(node -> node.getState() == NodeView.State.DOWN)
                .forEach(node -> down.add(node.getName()));
    }

    /// Returns the findings, the most serious first.
    static List<Finding> of(ClusterViewOrBuilder view, List<Nodes.Answer<NodeReport>> answers) {
        Findings found = new Findings(view);
        if (view.getNodesCount() == 0) {
            if (found.explainUnreachedGroup(answers)) {
                return found.findings.sorted();
            }
            found.explainSilence(answers);
        }
        List<NodeReport> reports = Nodes.values(answers);
        TenantFindings tenants = new TenantFindings(view, found.findings);
        VitalFindings vitals = new VitalFindings(view, reports, found.findings);
        boolean split = found.checkLives(reports);
        vitals.checkStalledDisks();
        view.getGroupsList().forEach(found::checkLeader);
        view.getTenantsList().forEach(tenants::checkAlarms);
        view.getNodesList().forEach(found::checkNode);
        view.getGroupsList().forEach(found::checkUnstartedMembers);
        answers.forEach(found::checkAnswer);
        tenants.checkProtection(reports);
        vitals.checkOthers();
        // Nodes of different clusters refuse each other, although the network works.
        if (!split) {
            new LinkFindings(view, found.findings).check(answers);
        }
        found.checkRestrictedClients(reports);
        found.checkVersions(reports);
        found.checkHeldLevels(reports);
        return found.findings.sorted();
    }

    /// Returns whether a node runs, but cannot ask the caller's group whether the caller is root.
    private boolean explainUnreachedGroup(List<Nodes.Answer<NodeReport>> answers) {
        for (Nodes.Answer<NodeReport> answer : answers) {
            EtcdException failure = answer.failure();
            if (failure != null && RefusalCause.UNREACHED_GROUP.explains(failure)) {
                findings.problem(
                        "The Raft group of your tenant seems to be down (%s)."
                                .formatted(answer.describe()),
                        "Start the nodes of that group, or add them to --endpoints.");
                return true;
            }
        }
        return false;
    }

    private void explainSilence(List<Nodes.Answer<NodeReport>> answers) {
        // Only a running node fails a call in etcd's words.
        List<String> refusals =
                answers.stream()
                        .map(Nodes.Answer::failure)
                        .filter(Objects::nonNull)
                        .map(EtcdException::reason)
                        .filter(reason -> reason.startsWith("etcdserver: "))
                        .toList();
        if (refusals.isEmpty()) {
            findings.problem(
                    "LatticeClusterDown",
                    "No endpoint responds.",
                    "Check --endpoints and the certificates. A node that has started without a majority opens its port only once it finds one.");
        } else if (refusals.stream().anyMatch(reason -> reason.contains("too many requests"))) {
            findings.problem(
                    "The tenant has used up its rate quota, so the login was refused.",
                    "Use a client certificate instead of --user. It needs no login.");
        } else {
            findings.problem(
                    "A node runs, but cannot log the user in. The tenant's group seems to have no leader.",
                    "Start the nodes that are down. To get the whole status meanwhile, use a client certificate instead of --user.");
        }
    }

    /// Returns whether the nodes belong to several clusters.
    private boolean checkLives(List<NodeReport> reports) {
        List<String> rivals =
                reports.stream()
                        .map(report -> List.copyOf(report.getCatalogRivalsList()))
                        .max(Comparator.comparingInt(List::size))
                        .orElse(List.of());
        Map<String, List<String>> lives =
                reports.stream()
                        .filter(report -> !report.getLife().isEmpty())
                        .collect(
                                Collectors.groupingBy(
                                        NodeReport::getLife,
                                        TreeMap::new,
                                        Collectors.mapping(
                                                NodeReport::getNode, Collectors.toList())));
        if (!rivals.isEmpty()) {
            findings.problem(
                    "The catalog in group g1 lacks changes that the copy on %s has. Fix this first, because these nodes do not work together until then."
                            .formatted(String.join(" and ", rivals)),
                    "If g1 was restored, recovered by force or emptied, run `lattice catalog rebuild --from-node %s` against one of its nodes. If that copy is left over from a former cluster, stop its node."
                            .formatted(rivals.getFirst()));
        } else if (lives.size() > 1) {
            findings.problem(
                    "LatticeClusterSplit",
                    "The nodes belong to different copies of the cluster, which do not share their writes: %s."
                            .formatted(
                                    lives.values().stream()
                                            .map(nodes -> "one on " + String.join(" and ", nodes))
                                            .sorted()
                                            .collect(Collectors.joining(", "))),
                    "A node may have started empty without knowing the other members, or may come from a restore or a forced recovery. Keep clients away from all copies but one, and empty no node yet. Run `lattice recover` on a node, which compares the copies and prints the steps (docs/recover.md).");
            return true;
        } else if (reports.stream().map(NodeReport::getCluster).distinct().count() > 1) {
            findings.problem(
                    "The nodes belong to clusters with different names.",
                    "Give clients and --endpoints the nodes of only one.");
        }
        return false;
    }

    private static List<String> voters(GroupReport group) {
        return group.getMembersList().stream()
                .filter(member -> !member.getListener())
                .map(MemberReport::getNode)
                .sorted()
                .toList();
    }

    /// Returns how many more voters may fail before a group has no majority.
    private long spareVoters(GroupReport group) {
        List<String> voters = voters(group);
        return voters.stream().filter(voter -> !down.contains(voter)).count()
                - (voters.size() / 2 + 1);
    }

    private void checkLeader(GroupReport group) {
        String missing =
                voters(group).stream().filter(down::contains).collect(Collectors.joining(" and "));
        if (group.getConfirmed()) {
            if (group.getDurability().equals("sync") && !missing.isEmpty()) {
                findings.problem(
                        "Writes to group %s fail, because its durability is sync and needs %s."
                                .formatted(group.getName(), missing),
                        "Start %s.".formatted(missing));
            }
        } else if (spareVoters(group) < 0) {
            findings.problem(
                    "LatticeNoLeader",
                    "Group %s has no leader, because it has no majority without %s."
                            .formatted(group.getName(), missing),
                    "Start %s if that has not been done. A node that runs without its data does not respond either. If a majority has lost its data, run `lattice recover` on a node (docs/lost-majority.md)."
                            .formatted(missing));
        } else {
            findings.problem(
                    "LatticeNoLeader",
                    "Group %s has no leader, although a majority of its voters runs."
                            .formatted(group.getName()),
                    "An election takes a few seconds. If this lasts, check the nodes' disks, and that they reach each other's Raft ports. If a majority has lost its data, run `lattice recover` on a node (docs/lost-majority.md).");
        }
    }

    private void checkNode(NodeView node) {
        String name = node.getName();
        boolean damaged = node.getSicknessCause().equals("damaged");
        if (damaged) {
            damage.checkDamaged(node, fewestVoters(name));
        }
        if (down.contains(name)) {
            String atRisk =
                    view.getGroupsList().stream()
                            .filter(group ->
                                    voters(group).contains(name) && spareVoters(group) == 0)
                            .map(GroupReport::getName)
                            .collect(Collectors.joining(" and "));
            findings.problem(
                    node.getRolesCount() == 0 ? "" : "LatticeNodeDown",
                    "Node %s %s.%s"
                            .formatted(
                                    name,
                                    node.getSilentSeconds() == 0
                                            ? "does not respond"
                                            : "has not responded for "
                                                    + Durations.format(
                                                            Duration.ofSeconds(
                                                                    node.getSilentSeconds())),
                                    atRisk.isEmpty()
                                            ? ""
                                            : " One more failure stops group " + atRisk + "."),
                    node.getRolesCount() == 0
                            ? "Start it again. It is in no group, so run `lattice node remove %s` if it is gone for good."
                                    .formatted(name)
                            : damaged
                                    ? "Follow the advice for its damaged store."
                                    : "Start it again. If its disk is lost or damaged, or if it runs but does not rejoin the cluster, run `lattice recover` there (docs/replace-a-disk.md).");
        } else if (!damaged && !node.getSickness().isEmpty()) {
            findings.problem(
                    "LatticeNodeSick",
                    "Node %s is sick: %s".formatted(name, node.getSickness()),
                    sicknessAdvice(node.getSicknessCause()) + " See docs/sick-nodes.md.");
        } else if (node.getState() == NodeView.State.HEARD) {
            findings.warning(
                    "Node %s runs, but has sent no report. Tenants that no other node reports are not checked."
                            .formatted(name),
                    "Add its client address to --endpoints.");
        } else if (node.getLagEntries() > LAG_ENTRIES_MAX) {
            findings.warning(
                    "LatticeReplicaLags",
                    "Node %s is %s log entries behind."
                            .formatted(name, Table.count(node.getLagEntries())),
                    "It may be catching up. If the number does not fall, check its disk and its network.");
        }
    }

    private void checkUnstartedMembers(GroupReport group) {
        for (UnstartedMember member : group.getUnstartedMembersList()) {
            findings.warning(
                    "A member was added at %s, but its node has not joined the cluster. It has no copy of the data and no vote."
                            .formatted(String.join(" and ", member.getPeerUrlsList())),
                    "Start the node. If it runs, check its log, and that its Raft port has this address. To cancel the addition, run `etcdctl member remove %x` (docs/change-members.md)."
                            .formatted(member.getId()));
        }
    }

    /// Returns the number of voters in the smallest group in which a node votes, or 0.
    private int fewestVoters(String node) {
        return view.getGroupsList().stream()
                .map(Findings::voters)
                .filter(voters -> voters.contains(node))
                .mapToInt(List::size)
                .min()
                .orElse(0);
    }

    private static String sicknessAdvice(String cause) {
        return switch (cause) {
            case "slow_disk" -> "Check the disk of its Raft log.";
            case "starved" -> "Check its CPU limit, its memory and the other load on its machine.";
            case "unreachable", "cut_off" ->
                    "Look for \"gives no response\" and \"rejected connection\" in the nodes' logs, which name a refused certificate or a wrong address. Otherwise check the network and the firewalls between the Raft ports.";
            default -> "Check its load, its disks and its link to the leader.";
        };
    }

    private void checkAnswer(Nodes.Answer<NodeReport> answer) {
        if (answer.value() != null) {
            checkReport(answer.value());
            return;
        }
        EtcdException failure = answer.failure();
        if (!answer.given() || failure == null || down.contains(answer.node())) {
            return;
        }
        String text = "There is no report from %s.".formatted(Sentences.clause(answer.describe()));
        if (failure.hasCode(Status.Code.UNIMPLEMENTED)) {
            findings.warning(text, "Finish the upgrade.");
        } else if (failure.is(Refusal.NOT_FOR_LEARNER)) {
            findings.warning(
                    text,
                    "A learner cannot log users in. Promote it, or leave it out of --endpoints.");
        } else {
            findings.problem(
                    text,
                    "Check that the node runs, and that clients reach this address. If its member was removed, leave the address out of --endpoints.");
        }
    }

    private void checkReport(NodeReport report) {
        String node = report.getNode();
        for (GroupReport own : report.getGroupsList()) {
            if (!own.getConfirmed()
                    && own.getMembersList().stream()
                            .noneMatch(member ->
                                    member.getNode().equals(node)
                                            && !member.getSickness().isEmpty())
                    && view.getGroupsList().stream()
                            .anyMatch(group ->
                                    group.getName().equals(own.getName())
                                            && group.getConfirmed())) {
                findings.problem(
                        "LatticeCannotLinearize",
                        "Node %s runs, but cannot serve linearizable reads of group %s."
                                .formatted(node, own.getName()),
                        "It may be catching up. If this lasts, check that it reaches the other nodes' Raft ports.");
            }
        }

        damage.checkRepaired(report);
        checkOtherGroups(report);
        String state = report.getManifestState();
        if (state.equals(CacheState.STALE.toString())
                || state.equals(CacheState.EXPIRED.toString())) {
            findings.problem(
                    "LatticeControlPlaneCacheNotFresh",
                    "Node %s refuses linearizable reads, because it has lost the control plane."
                            .formatted(node),
                    "Bring the control plane back. See docs/control-plane.md.");
        } else if (state.equals(CacheState.CACHED.toString())) {
            findings.warning(
                    "LatticeControlPlaneCacheNotFresh",
                    "Node %s cannot reach the control plane.".formatted(node),
                    "Bring the control plane back before the grace period ends. See docs/control-plane.md.");
        }
        report.getAccessProblemsList()
                .forEach(found -> findings.problem(found.getText(), found.getAdvice()));
        if (report.getOpenToUnlisted() && report.getAccessProblemsCount() == 0) {
            findings.warning(
                    "The cluster is open: a certificate that was never listed may use the default tenant, and administer all tenants unless admin.identities is set.",
                    "`lattice cluster close --admin IDENTITY` closes it. Finish a held upgrade and list the default tenant's clients first. See docs/security.md.");
        }
        if (report.getManifestRefused()) {
            findings.warning(
                    "LatticeManifestRefused",
                    "Node %s has refused the control plane's manifest, and uses an earlier one."
                            .formatted(node),
                    "Its log names the errors. Correct the manifest at once. See docs/control-plane.md.");
        }
    }

    private void checkOtherGroups(NodeReport report) {
        report.getAwaitedGroupsMap()
                .forEach((group, other) ->
                        findings.problem(
                                "Group %s does not serve its tenants yet. It was restored, recovered by force or joined, so group %s must first confirm that none of them has moved there."
                                        .formatted(group, other),
                                other.equals(StandaloneManifest.GROUP)
                                        ? "Bring group g1 back. See docs/lost-majority.md."
                                        : "Bring group %1$s back. If it is lost, or if this cluster is a copy for a restore drill, run `lattice group remove %1$s --lost` here."
                                                .formatted(other)));
        report.getRemovedGroupsMap()
                .forEach((node, group) -> {
                    if (down.contains(node)) {
                        findings.warning(
                                "Node %s was in the removed group %s. If it has been cut off since before the removal, it may still accept writes there, which are lost."
                                        .formatted(node, group),
                                "Reconnect it, or make sure that it is stopped. If it is gone for good, run `lattice node remove %s`."
                                        .formatted(node));
                    }
                });
    }

    private void checkRestrictedClients(List<NodeReport> reports) {
        Map<String, RestrictionStatus> byClient = new TreeMap<>();
        reports.stream()
                .flatMap(report -> report.getRestrictedClientsList().stream())
                .forEach(restriction -> byClient.putIfAbsent(restriction.getClient(), restriction));
        byClient.forEach((client, restriction) ->
                findings.warning(
                        "Client \"%s\" is %s.".formatted(client, RestrictionText.of(restriction)),
                        "To end that sooner, run `lattice client lift %s`."
                                .formatted(ShellText.quote(client))));
    }

    private void checkHeldLevels(List<NodeReport> reports) {
        Map<Integer, Set<String>> holders =
                Nodes.namesBy(reports, NodeReport::hasHeldLevel, NodeReport::getHeldLevel);
        holders.forEach((level, nodes) -> {
            String held =
                    "The feature level is held at %d by %s"
                            .formatted(level, String.join(" and ", nodes));
            String passed =
                    reports.stream()
                            .flatMap(report -> report.getGroupsList().stream())
                            .filter(group -> group.getFeatureLevel() > level)
                            .map(GroupReport::getName)
                            .distinct()
                            .sorted()
                            .collect(Collectors.joining(" and "));
            findings.warning(
                    passed.isEmpty()
                            ? held + ", so newer features are off."
                            : "%s, but it is already higher in %s. A rollback to that level is not possible."
                                    .formatted(held, passed),
                    "To finish the upgrade, restart the nodes without upgrade.held_level. See docs/upgrade.md.");
        });
    }

    private void checkVersions(List<NodeReport> reports) {
        List<String> versions =
                view.getNodesList().stream()
                        .map(NodeView::getVersion)
                        .filter(version -> !version.isEmpty())
                        .distinct()
                        .sorted()
                        .toList();
        if (versions.size() > 1) {
            findings.warning(
                    "The nodes run different versions: %s.".formatted(String.join(", ", versions)),
                    "Finish the upgrade.");
        } else if (reports.stream()
                        .filter(NodeReport::hasVitals)
                        .map(report -> report.getVitals().getOwnLevel())
                        .distinct()
                        .count()
                > 1) {
            findings.warning(
                    "The nodes run different builds: %s."
                            .formatted(
                                    reports.stream()
                                            .filter(NodeReport::hasVitals)
                                            .map(report ->
                                                    "%s knows feature level %d"
                                                            .formatted(
                                                                    report.getNode(),
                                                                    report.getVitals()
                                                                            .getOwnLevel()))
                                            .collect(Collectors.joining(", "))),
                    "Finish the upgrade.");
        }
        reports.stream()
                .filter(report -> !report.hasVitals())
                .forEach(report ->
                        findings.warning(
                                "Node %s is too old to report its certificates, errors and disks."
                                        .formatted(report.getNode()),
                                "Upgrade it. Until then, rely on the alert rules."));
    }
}
