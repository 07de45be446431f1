package org.apache.ratis.server.impl;

import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.LeaderElection.ServerInterface;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// A real member of three voters, whose peers never start. It is a candidate, and the test plays the
/// steps of its elections.
abstract class SteppedMember {
    @TempDir Path root;

    RaftServer server;
    RaftServerImpl member;
    ServerInterface election;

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

    void awaitCandidacy() {
        await().forever().until(() -> member.getInfo().isCandidate());
    }

    /// What a request of a leader or of another candidate does. Without the member's lock it is a candidate again soon.
    void follow(long term) throws IOException {
        var _ = member.changeToFollowerAndPersistMetadata(term, false, "test");
    }
}
