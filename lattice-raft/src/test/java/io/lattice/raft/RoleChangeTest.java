package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.MemberRoles;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Members change their role in place, and the group survives a restart in the middle of it.
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
@Tag("faults")
class RoleChangeTest {
    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(4);
    private List<PeerAddress> voters = addresses.subList(0, 1);
    private List<PeerAddress> listeners = List.of();
    private final TestNodes nodes =
            new TestNodes(nodeId ->
                    TestNode.settings(root.resolve(nodeId), nodeId, voters, listeners)
                            .withLongElectionTimeouts());

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private void configure(List<PeerAddress> wantedVoters, List<PeerAddress> wantedListeners) {
        voters = wantedVoters;
        listeners = wantedListeners;
        nodes.all().forEach(node -> node.configure(voters, listeners));
    }

    /// Starts n1 as the only voter and n2 as its listener.
    private TestNode startVoterAndListener() throws Exception {
        nodes.start("n1").put("before", "1");
        configure(addresses.subList(0, 1), addresses.subList(1, 2));
        TestNode listener = nodes.start("n2");
        assertThat(listener.get("before")).isEqualTo("1");
        return listener;
    }

    private void reconcileUntilSettled() {
        List<String> wantedVoters = voters.stream().map(PeerAddress::nodeId).toList();
        List<String> wantedListeners = listeners.stream().map(PeerAddress::nodeId).toList();
        await().atMost(LIMIT)
                .until(() -> {
                    nodes.awaitLeader().member().reconcile(wantedVoters, wantedListeners, true);
                    return nodes.all().stream().allMatch(this::hasWantedRole);
                });
    }

    private boolean hasWantedRole(TestNode node) {
        RaftView view = node.handle().view();
        boolean wanted = voters.stream().anyMatch(p -> p.nodeId().equals(node.settings().nodeId()));
        return view.isInForce(view.configuration()) && view.isVoter() == wanted;
    }

    /// Appends the change of a role on the leader, without any of the leader's precautions.
    private static void appendRoleChange(TestNode leader, String raftId, boolean listener) {
        RaftView view = leader.handle().view();
        RaftConfiguration configuration = view.configuration();
        MemberSet current = MemberSet.of(configuration);
        RaftPeer member = current.find(raftId, !listener).orElseThrow();
        MemberSet changed = current.without(member).with(member, listener);
        assertThat(RatisCalls.changeRole(view.division(), configuration, changed)).isTrue();
    }

    @Test
    void membersSwapRolesWithoutClosingTheirStores() throws Exception {
        TestNode second = startVoterAndListener();
        TestNode first = nodes.get("n1");
        var firstStore = first.handle().store();
        var secondStore = second.handle().store();

        configure(addresses.subList(1, 2), addresses.subList(0, 1));
        reconcileUntilSettled();

        assertThat(nodes.awaitLeader()).isSameAs(second);
        assertThat(first.handle().store()).isSameAs(firstStore);
        assertThat(second.handle().store()).isSameAs(secondStore);
        first.put("after", "2");
        nodes.stop(first);
        second.put("alone", "3");
        assertThat(second.get("before") + second.get("after")).isEqualTo("12");
        nodes.assertNothingFatal();
    }

    @Test
    void aListenerThatMissedItsPromotionVotes() throws Exception {
        TestNode listener = startVoterAndListener();
        String raftId = listener.handle().view().raftId();
        nodes.stop(listener);
        TestNode leader = nodes.awaitLeader();
        appendRoleChange(leader, raftId, false);
        RaftView view = leader.handle().view();
        await().atMost(LIMIT).until(() -> view.flushedIndex() == view.lastIndex());
        nodes.stop(leader);

        configure(addresses.subList(0, 2), List.of());
        nodes.start(voters);

        nodes.awaitLeader().put("after", "2");
        assertThat(nodes.get("n2").get("after")).isEqualTo("2");
        assertThat(nodes.get("n2").handle().view().isVoter()).isTrue();
        nodes.assertNothingFatal();
    }

    @Test
    void aListenerThatIsAwayIsNotPromoted() throws Exception {
        nodes.stop(startVoterAndListener());
        TestNode leader = nodes.awaitLeader();
        configure(addresses.subList(0, 2), List.of());

        for (int i = 0; i < 50; i++) {
            leader.member().reconcile(List.of("n1", "n2"), List.of(), true);
            leader.put("meanwhile", Integer.toString(i));
        }

        assertThat(leader.handle().view().voters().current()).hasSize(1);
        TestNode back = nodes.start("n2");
        reconcileUntilSettled();
        assertThat(back.get("meanwhile")).isEqualTo("49");
    }

    @Test
    void aVoterKeepsItsVoteWhileTheMajorityWouldDependOnADeadOneThatIsLeaving() throws Exception {
        configure(addresses.subList(0, 3), List.of());
        nodes.start(voters);
        TestNode leader = nodes.awaitLeader();
        List<TestNode> others = nodes.all().stream().filter(node -> node != leader).toList();
        String dead = others.getFirst().handle().view().raftId();
        nodes.stop(others.getFirst());
        await().atMost(LIMIT)
                .until(() ->
                        leader.member().appenders().followers().stream()
                                .anyMatch(follower ->
                                        follower.raftId().equals(dead)
                                                && follower.heardMs() > 5_000));

        for (int i = 0; i < 20; i++) {
            leader.put("meanwhile", Integer.toString(i));
            leader.member()
                    .reconcile(
                            List.of(leader.settings().nodeId()),
                            List.of(others.getLast().settings().nodeId()),
                            false);
        }

        assertThat(leader.put("after", "1")).isPositive();
        nodes.assertNothingFatal();
    }

    @Test
    void aDemotionThatIsNotCommittedLeavesTheOthersAbleToElect() throws Exception {
        configure(addresses, List.of());
        nodes.start(addresses);
        for (TestNode node : nodes.all()) {
            node.put("before", "1");
        }
        TestNode leader = nodes.awaitLeader();
        List<TestNode> others = nodes.all().stream().filter(node -> node != leader).toList();
        long end = leader.handle().view().lastIndex();
        await().atMost(LIMIT)
                .until(() ->
                        others.stream().allMatch(n -> n.handle().view().flushedIndex() >= end));
        TestNode demoted = others.getFirst();
        List<TestNode> unaware = others.subList(1, 3);
        // These two take no more entries, and the leader has not noticed yet.
        unaware.forEach(node -> node.member().beginStop());
        var _ = leader.putAsync("pending", "x");
        await().atMost(LIMIT).until(() -> demoted.handle().view().lastIndex() > end);
        appendRoleChange(leader, demoted.handle().view().raftId(), true);
        await().atMost(LIMIT).until(() -> !leader.leads());
        assertThat(demoted.handle().view().isVoter()).isTrue();
        nodes.stop(leader);
        for (TestNode node : unaware) {
            nodes.stop(node);
        }

        for (TestNode node : unaware) {
            nodes.start(node.settings().nodeId());
        }

        nodes.awaitLeader().put("after", "2");
        assertThat(demoted.get("before") + demoted.get("after")).isEqualTo("12");
        nodes.assertNothingFatal();
    }

    /// A leader steps down under its monitor, and waits there for its appenders. One that needed the monitor
    /// would stop the node's event loop for five seconds.
    @Test
    void anAppenderThatLearnsOfAHigherTermDoesNotNeedTheLeadersMonitor() throws Exception {
        configure(addresses.subList(0, 2), List.of());
        nodes.start(voters);
        TestNode leader = nodes.awaitLeader();
        RaftView follower = nodes.get(leader == nodes.get("n1") ? "n2" : "n1").handle().view();
        MemberRoles.suspendCandidacy(follower.division(), true);
        leader.put("before", "1");
        LogAppender appender =
                Objects.requireNonNull(leader.member().appenders().get(follower.raftId()));
        String rejection = "Failed to recognize " + leader.handle().view().raftId();

        try (LogLines lines = LogLines.of(RaftServer.Division.class)) {
            synchronized (leader.handle().view().division()) {
                var _ =
                        follower.division()
                                .getRaftServer()
                                .appendEntries(heartbeatOfNextTerm(follower));
                await().atMost(LIMIT)
                        .until(() -> {
                            appender.triggerHeartbeat();
                            return lines.countWith(rejection) >= 10;
                        });
            }
        }

        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> nodes.awaitLeader().put("after", "2") > 0);
        nodes.assertNothingFatal();
    }

    private static AppendEntriesRequestProto heartbeatOfNextTerm(RaftView follower) {
        RaftGroupMemberId member = follower.division().getMemberId();
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(
                        ClientProtoUtils.toRaftRpcRequestProtoBuilder(
                                RaftGroupMemberId.valueOf(
                                        RaftPeerId.valueOf("n3~1"), member.getGroupId()),
                                member.getPeerId()))
                .setLeaderTerm(follower.term() + 1)
                .build();
    }
}
