package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.leader.LeakedRequests;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.ratis.RaftView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A follower that alone has the newest entry, and that Ratis takes for busy for good.
@Timeout(180)
class LeakedRequestsTest {
    private static final int PART = 7;

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);

    /// A part of a snapshot that came too late, as after a connection has broken.
    private static void sendStrayPart(TestNode leader, TestNode follower) {
        RaftView view = follower.handle().view();
        RaftServer.Division division = view.division();
        InstallSnapshotRequestProto part =
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setRequestorId(
                                                RaftPeerId.valueOf(leader.handle().view().raftId())
                                                        .toByteString())
                                        .setReplyId(
                                                RaftPeerId.valueOf(view.raftId()).toByteString())
                                        .setRaftGroupId(
                                                ProtoUtils.toRaftGroupIdProtoBuilder(
                                                        division.getGroup().getGroupId())))
                        .setLeaderTerm(view.term())
                        .setSnapshotChunk(SnapshotChunkProto.newBuilder().setRequestIndex(PART))
                        .build();
        assertThatThrownBy(() -> division.getRaftServer().installSnapshot(part))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("ignoring request with chunk index " + PART);
    }

    @Test
    void aFollowerThatWaitsForWhatNeverEndsIsElectedAllTheSame() throws Exception {
        try (TestNodes nodes =
                new TestNodes(id -> TestNode.settings(root.resolve(id), id, addresses))) {
            nodes.start(addresses);
            TestNode leader = nodes.awaitLeader();
            List<TestNode> followers = nodes.all().stream().filter(n -> n != leader).toList();
            TestNode busy = followers.getFirst();
            TestNode behind = followers.getLast();
            sendStrayPart(leader, busy);
            nodes.stop(behind);
            leader.put("newest", "1");
            nodes.stop(leader);
            nodes.start(behind.settings().nodeId());
            LeakedRequests leaked =
                    new LeakedRequests(busy.handle().view(), Duration.ofMillis(1_500));

            await().atMost(LIMIT)
                    .until(() -> {
                        leaked.tick(System.nanoTime());
                        return busy.leads();
                    });

            assertThat(busy.get("newest")).isEqualTo("1");
            nodes.assertNothingFatal();
        }
    }
}
