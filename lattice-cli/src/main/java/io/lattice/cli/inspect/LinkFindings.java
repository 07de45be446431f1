package io.lattice.cli.inspect;

import io.lattice.proto.console.ClusterViewOrBuilder;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.inspect.LinkReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeVitals;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Judges what lies between running nodes: their links, and the differences of their clocks.
record LinkFindings(ClusterViewOrBuilder view, FindingList findings) {
    /// etcd advises an election timeout of at least this many round trips.
    private static final long ROUND_TRIPS_PER_ELECTION = 10;

    private static final int LATE_ROUND_TRIPS_MAX = 1;
    private static final long NODE_SKEW_MS_MAX = 1_000;

    /// If all nodes agree, the wrong clock is probably this machine's, which matters less.
    private static final long COMMON_SKEW_MS_MAX = 30_000;

    /// The bounds on how far a node's clock is ahead of this machine's.
    private record Skew(String node, long leastMs, long mostMs) {}

    void check(List<Nodes.Answer<NodeReport>> answers) {
        Set<Set<String>> named = new HashSet<>();
        List<Skew> skews = new ArrayList<>();
        for (Nodes.Answer<NodeReport> answer : answers) {
            NodeReport report = answer.value();
            if (report == null) {
                continue;
            }
            checkReach(report);
            for (LinkReport link : report.getVitals().getLinksList()) {
                Set<String> ends = new TreeSet<>(List.of(report.getNode(), link.getNode()));
                if (!named.contains(ends)
                        && reportIfBad(String.join(" and ", ends), link, report.getVitals())) {
                    named.add(ends);
                }
            }
            if (report.hasVitals()) {
                long clock = report.getVitals().getClockMs();
                skews.add(
                        new Skew(
                                report.getNode(),
                                clock - answer.receivedMs(),
                                clock - answer.sentMs()));
            }
        }
        checkClocks(skews);
    }

    private void checkReach(NodeReport report) {
        Set<String> silent =
                Nodes.membersOf(report).stream()
                        .filter(member -> !member.getResponds())
                        .map(MemberReport::getNode)
                        .collect(Collectors.toSet());
        String running =
                view.getNodesList().stream()
                        .filter(node -> node.getState() != NodeView.State.DOWN)
                        .map(NodeView::getName)
                        .filter(name -> silent.contains(name) && !name.equals(report.getNode()))
                        .collect(Collectors.joining(" and "));
        if (!running.isEmpty()) {
            findings.warning(
                    "Node %s gets no response from %s.".formatted(report.getNode(), running),
                    "Unless a node is just starting, look for \"gives no response\" in its log, which names a refused certificate or a wrong address. Otherwise check the network and the firewalls between the Raft ports.");
        }
    }

    private boolean reportIfBad(String ends, LinkReport link, NodeVitals vitals) {
        long fastestMs = link.getFastestMicros() / 1_000;
        if (ROUND_TRIPS_PER_ELECTION * fastestMs > vitals.getElectionTimeoutMs()) {
            findings.warning(
                    "A network round trip between %s takes %d ms, which is too long for the election timeout."
                            .formatted(ends, fastestMs),
                    "Check the network. If this latency is normal for these nodes, set raft.election_timeout_min_ms to more than ten times the round trip.");
            return true;
        }
        if (link.getLate() > LATE_ROUND_TRIPS_MAX) {
            findings.warning(
                    "%d of %d round trips between %s were unusually slow."
                            .formatted(link.getLate(), link.getRoundTrips(), ends),
                    "Check the network for packet loss, and the two processes for pauses.");
            return true;
        }
        return false;
    }

    private void checkClocks(List<Skew> skews) {
        long spread =
                skews.stream().mapToLong(Skew::leastMs).max().orElse(0)
                        - skews.stream().mapToLong(Skew::mostMs).min().orElse(0);
        long limit = spread > NODE_SKEW_MS_MAX ? NODE_SKEW_MS_MAX / 2 : COMMON_SKEW_MS_MAX;
        for (Skew skew : skews) {
            long certain = Math.max(skew.leastMs(), -skew.mostMs());
            if (certain > limit) {
                findings.warning(
                        "The clock of node %s is %s %s this machine's."
                                .formatted(
                                        skew.node(),
                                        FindingList.time(Math.ceilDiv(certain, 1_000)),
                                        skew.leastMs() > 0 ? "ahead of" : "behind"),
                        "Synchronize the clocks. The times in backups, `lattice undo` and `lattice history` come from the leader's clock.");
            }
        }
    }
}
