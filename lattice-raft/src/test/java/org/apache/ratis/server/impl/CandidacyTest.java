package org.apache.ratis.server.impl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.FreePorts;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.LeaderElection.ConfAndTerm;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.apache.ratis.server.impl.LeaderElection.ServerInterface;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A real member of three, whose elections are played by the test, step by step, between what other members do to it.
@Timeout(120)
class CandidacyTest {
    private static final long LATER_TERM = 7;

    @TempDir Path root;

    private RaftServer server;
    private RaftServerImpl member;
    private ServerInterface election;

    @BeforeEach
    void stand() throws IOException {
        int port = FreePorts.next();
        List<RaftPeer> peers =
                Stream.of(port, FreePorts.next(), FreePorts.next())
                        .map(p ->
                                RaftPeer.newBuilder()
                                        .setId("n" + p)
                                        .setAddress("127.0.0.1:" + p)
                                        .build())
                        .toList();
        RaftGroup group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(root.toFile()));
        GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(properties, port);
        server =
                RaftServer.newBuilder()
                        .setServerId(peers.getFirst().getId())
                        .setGroup(group)
                        .setOption(RaftStorage.StartupOption.FORMAT)
                        .setStateMachine(new BaseStateMachine())
                        .setProperties(properties)
                        .build();
        member = (RaftServerImpl) server.getDivision(group.getGroupId());
        member.getRole().setLeaderElectionPause(true);
        server.start();
        awaitCandidacy();
        election = ServerInterface.get(member);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private void awaitCandidacy() {
        await().forever().until(() -> member.getInfo().isCandidate());
    }

    /// What a request of a leader or of another candidate does. Without the member's lock it is a candidate again soon.
    private void follow(long term) throws IOException {
        var _ = member.changeToFollowerAndPersistMetadata(term, false, "test");
    }

    private long storedTerm() throws IOException {
        Path folder = member.getRaftStorage().getStorageDir().getCurrentDir().toPath();
        Properties stored = new Properties();
        stored.load(new StringReader(Files.readString(folder.resolve("raft-meta"))));
        return Long.parseLong(stored.getProperty("term"));
    }

    @Test
    void aTermIsNotRaisedWhileARequestIsLookedAt() throws Exception {
        FutureTask<ConfAndTerm> round =
                new FutureTask<>(() -> election.initElection(Phase.ELECTION));

        synchronized (member) {
            Thread thread = Thread.ofPlatform().start(round);
            await().forever()
                    .until(() -> thread.getState() == Thread.State.BLOCKED || round.isDone());
            assertThat(member.getInfo().getCurrentTerm()).isZero();
        }

        assertThat(round.get().getTerm()).isEqualTo(1);
        assertThat(storedTerm()).isEqualTo(1);
    }

    @Test
    void whoHasBecomeAFollowerBeginsNoRound() throws IOException {
        synchronized (member) {
            follow(LATER_TERM);

            for (Phase phase : Phase.values()) {
                assertThatThrownBy(() -> election.initElection(phase))
                        .hasMessageContaining("is no candidate any more");
            }
        }

        assertThat(member.getInfo().getCurrentTerm()).isEqualTo(LATER_TERM);
        assertThat(storedTerm()).isEqualTo(LATER_TERM);
    }

    @Test
    void whoIsClosedBeginsNoRound() throws IOException {
        server.close();

        assertThatThrownBy(() -> election.initElection(Phase.ELECTION))
                .hasMessageContaining("is no candidate any more");
    }

    @Test
    void votesOfOneTermMakeNoLeaderOfAnother() throws IOException {
        election.initElection(Phase.ELECTION);
        follow(LATER_TERM);
        awaitCandidacy();

        election.changeToLeader();

        assertThat(member.getInfo().isCandidate()).isTrue();
    }

    @Test
    void votesMakeALeaderOfTheirTerm() throws IOException {
        long term = election.initElection(Phase.ELECTION).getTerm();

        synchronized (member) {
            election.changeToLeader();

            assertThat(member.getInfo().isLeader()).isTrue();
            assertThat(member.getInfo().getCurrentTerm()).isEqualTo(term);
        }
    }
}
