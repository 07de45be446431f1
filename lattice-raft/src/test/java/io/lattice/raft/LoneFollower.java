package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// A real follower whose leaders the test plays.
abstract class LoneFollower {
    static final Duration LIMIT = Duration.ofSeconds(60);
    static final long SNAPSHOT_THRESHOLD = 1_000_000;

    /// Above the segment size, so that each entry takes a file and syncs of its own.
    private static final ByteString DATA = ByteString.copyFrom(new byte[100_000]);

    /// Ratis puts it into messages, and then wants it whole.
    private static final ByteString CLIENT = ClientId.randomId().toByteString();

    @TempDir Path root;

    private final List<TestNode> nodes = new ArrayList<>();
    TestNode follower;
    RaftServer.Division division;
    String leader;
    String otherLeader;
    private long calls;

    /// Leaves one of three nodes running, which knows the others as members.
    @BeforeEach
    void formAndLeaveAlone() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        List<TestNode.Beginning> starting =
                addresses.stream()
                        .map(a ->
                                TestNode.settings(root.resolve(a.nodeId()), a.nodeId(), addresses))
                        .map(settings -> TestNode.startAsync(settings, SNAPSHOT_THRESHOLD))
                        .toList();
        for (TestNode.Beginning node : starting) {
            nodes.add(node.get(60, TimeUnit.SECONDS));
        }
        await().atMost(LIMIT).until(() -> nodes.stream().anyMatch(TestNode::leads));
        follower = nodes.removeFirst();
        follower.put("a", "1");
        leader = nodes.getFirst().handle().view().raftId();
        otherLeader = nodes.getLast().handle().view().raftId();
        TestNode.closeAll(nodes);
        division = follower.handle().view().division();
    }

    @AfterEach
    void stop() throws IOException {
        follower.close();
    }

    RaftLog log() {
        return division.getRaftLog();
    }

    /// What `from` sends as leader of `term`: `count` entries of that term behind `previous`.
    AppendEntriesRequestProto append(String from, long term, TermIndex previous, int count) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setRequestorId(RaftPeerId.valueOf(from).toByteString())
                                        .setReplyId(division.getId().toByteString())
                                        .setRaftGroupId(
                                                RaftGroupIdProto.newBuilder()
                                                        .setId(
                                                                division.getMemberId()
                                                                        .getGroupId()
                                                                        .toByteString()))
                                        .setCallId(++calls))
                        .setLeaderTerm(term)
                        .setPreviousLog(previous.toProto())
                        .setLeaderCommit(log().getLastCommittedIndex());
        for (int i = 1; i <= count; i++) {
            request.addEntries(
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(previous.getIndex() + i)
                            .setStateMachineLogEntry(
                                    StateMachineLogEntryProto.newBuilder()
                                            .setClientId(CLIENT)
                                            .setLogData(DATA)));
        }
        return request.build();
    }

    long nextTerm() {
        return division.getInfo().getCurrentTerm() + 1;
    }

    boolean holds(AppendEntriesReplyProto reply, long term) {
        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
        return TermIndex.valueOf(term, reply.getMatchIndex())
                .equals(log().getTermIndex(reply.getMatchIndex()));
    }

    /// The reply's entries are in the log's file.
    void assertStored(CompletableFuture<AppendEntriesReplyProto> pending, long term)
            throws Exception {
        AppendEntriesReplyProto reply = pending.get(60, TimeUnit.SECONDS);
        assertThat(holds(reply, term)).isTrue();
        assertThat(log().getFlushIndex()).isGreaterThanOrEqualTo(reply.getMatchIndex());
    }

    /// A leader's stream to the follower's Raft port.
    final class Sender implements AutoCloseable {
        private final ManagedChannel channel;
        private final StreamObserver<AppendEntriesRequestProto> requests;
        private final Queue<CompletableFuture<AppendEntriesReplyProto>> replies =
                new ConcurrentLinkedQueue<>();

        Sender() {
            channel =
                    NettyChannelBuilder.forAddress("127.0.0.1", follower.settings().bindPort())
                            .usePlaintext()
                            .build();
            requests =
                    RaftServerProtocolServiceGrpc.newStub(channel)
                            .appendEntries(
                                    new StreamObserver<>() {
                                        @Override
                                        public void onNext(AppendEntriesReplyProto reply) {
                                            Objects.requireNonNull(replies.poll()).complete(reply);
                                        }

                                        @Override
                                        public void onError(Throwable t) {
                                            replies.forEach(r -> r.completeExceptionally(t));
                                        }

                                        @Override
                                        public void onCompleted() {
                                            onError(new IOException("the stream ended"));
                                        }
                                    });
        }

        CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto request) {
            CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
            replies.add(reply);
            requests.onNext(request);
            return reply;
        }

        InstallSnapshotReplyProto send(InstallSnapshotRequestProto.Builder request)
                throws Exception {
            var call = RaftServerProtocolServiceGrpc.getInstallSnapshotMethod();
            var stream = ClientCalls.blockingBidiStreamingCall(channel, call, CallOptions.DEFAULT);
            stream.write(request.build());
            InstallSnapshotReplyProto reply = stream.read(60, TimeUnit.SECONDS);
            stream.halfClose();
            return reply;
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
