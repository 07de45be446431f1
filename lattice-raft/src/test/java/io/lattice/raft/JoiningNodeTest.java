package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.Membership;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.TestSettings;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A wiped node on its way back into its group.
@Timeout(180)
@Tag("faults")
class JoiningNodeTest {
    private static final int WRITES = 600;

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes =
            new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses));

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
    }

    private TestNode stopped(String nodeId) throws IOException {
        TestNode node = nodes.get(nodeId);
        nodes.stop(node);
        return node;
    }

    /// The leader's word that it leads reaches the joining node, and then nothing for longer than an election timeout: what a
    /// node sees that is slow to take its log. By its log it is no member yet, and Ratis would close its group.
    @Test
    void aNodeWhoseLeaderFallsSilentBeforeItIsAMemberJoinsNevertheless() throws Exception {
        TestNode.Plan wiped = wipeN3AndLeaveN1Alone();
        String alone = nodes.get("n1").handle().view().raftId();
        long term = nodes.get("n1").handle().view().term();

        TestNode.Beginning joining = nodes.begin("n3");
        try (LogLines lines = LogLines.of(Membership.class.getPackage());
                Leader leader = new Leader(wiped.bindPort())) {
            await().atMost(LIMIT)
                    .until(() -> leader.announce(alone, term, raftId(wiped), List.of()));
            // This comes after several election timeouts.
            await().atMost(LIMIT).until(() -> lines.count("not in group test yet: n1") > 0);
        }
        assertThat(joining.isDone()).isFalse();
        nodes.start("n2");
        TestNode back = nodes.started(joining);

        back.put("b", "2");
        assertThat(nodes.get("n1").get("b")).isEqualTo("2");
        assertThat(back.get("a")).isEqualTo("1");
        assertThat(back.fatal()).isEmpty();
    }

    /// A large state takes long to fetch. A node that dies meanwhile, again and again, would fill its disk with what it had so far.
    @Test
    void whatANodeHadFetchedBeforeItWasAMemberIsNotKept() throws Exception {
        TestNode.Plan wiped = wipeN3AndLeaveN1Alone();
        String alone = nodes.get("n1").handle().view().raftId();
        long term = nodes.get("n1").handle().view().term();
        TestNode.Beginning joining = nodes.begin("n3");
        try (Leader leader = new Leader(wiped.bindPort())) {
            LogEntryProto entry =
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setMetadataEntry(MetadataProto.getDefaultInstance())
                            .build();
            await().atMost(LIMIT)
                    .until(() -> leader.announce(alone, term, raftId(wiped), List.of(entry)));
        }
        joining.giveUp();

        nodes.start("n2");
        nodes.awaitLeader();
        TestNode back = nodes.start("n3");

        assertThat(back.get("a")).isEqualTo("1");
        assertThat(wiped.walDirectory().resolve("left").toFile().list()).isNullOrEmpty();
        assertThat(wiped.dataDirectory().resolve("left").toFile().list()).isNullOrEmpty();
        nodes.assertNothingFatal();
    }

    /// It may have acknowledged entries that a candidate lacks, and its empty log would not show that.
    @Test
    void anIdentityThatGaveUpItsLogGivesNoVoteBeforeItIsBack() throws Exception {
        nodes.start(addresses);
        nodes.get("n3").put("a", "1");
        nodes.leadWithout("n3");
        TestNode leaving = nodes.get("n3");
        nodes.all().forEach(node -> node.configure(addresses.subList(0, 2), List.of()));
        await().atMost(LIMIT)
                .until(() -> {
                    leaving.member().askWhetherGone(true, _ -> {});
                    TestNode leader = nodes.awaitLeader();
                    leader.member().reconcile(List.of("n1", "n2"), List.of(), true);
                    RaftView view = leader.handle().view();
                    return view.isInForce(view.configuration())
                            && leader.handle().members().size() == 2;
                });
        TestNode.Plan back = stopped("n3").settings();

        TestNode.Beginning joining = nodes.begin("n3");
        try (LogLines lines = LogLines.of(Membership.class.getPackage());
                Leader candidate = new Leader(back.bindPort())) {
            await().atMost(LIMIT).until(() -> lines.countWith("n3 is not among the voters") > 0);

            assertThat(candidate.getsPreVote("n1~stale", raftId(back))).isFalse();
        }
        nodes.all().forEach(node -> node.configure(addresses, List.of()));
        assertThat(nodes.started(joining).get("a")).isEqualTo("1");
    }

    /// Its log is far from having a checkpoint by itself.
    @Test
    void whoJoinsGetsTheStateAndNotAllThatHasLedToIt() throws Exception {
        try (TestNodes busy =
                new TestNodes(
                        nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses),
                        100_000)) {
            busy.start(addresses);
            TestNode leader = busy.awaitLeader();
            for (int i = 1; i <= WRITES; i++) {
                leader.put("a", Integer.toString(i));
            }
            TestNode wiped = busy.get(leader.settings().nodeId().equals("n3") ? "n2" : "n3");
            busy.stop(wiped);
            FileTrees.delete(wiped.settings().walDirectory());
            FileTrees.delete(wiped.settings().dataDirectory());

            TestNode back = busy.start(wiped.settings().nodeId());

            assertThat(back.get("a")).isEqualTo(Integer.toString(WRITES));
            assertThat(back.checkpointIndex()).isGreaterThanOrEqualTo(WRITES);
            busy.assertNothingFatal();
        }
    }

    /// Without a majority nobody takes n3 in. A leader that hasn't noticed yet would begin to.
    private TestNode.Plan wipeN3AndLeaveN1Alone() throws Exception {
        for (CompletableFuture<TestNode> node :
                addresses.stream().map(a -> nodes.begin(a.nodeId())).toList()) {
            nodes.started(node).put("a", "1");
        }
        stopped("n2");
        TestNode.Plan wiped = stopped("n3").settings();
        FileTrees.delete(wiped.walDirectory());
        FileTrees.delete(wiped.dataDirectory());
        await().atMost(LIMIT).until(() -> !nodes.get("n1").handle().view().leads());
        return wiped;
    }

    /// The identity that a node has made for itself; empty before that.
    private static String raftId(TestNode.Plan settings) throws IOException {
        Path marker = settings.walDirectory().resolve("IDENTITY");
        Properties identity = new Properties();
        if (Files.exists(marker)) {
            try (Reader in = Files.newBufferedReader(marker)) {
                identity.load(in);
            }
        }
        return identity.getProperty("raft_id", "");
    }

    /// A leader's stream to a node's Raft port.
    private static final class Leader implements AutoCloseable {
        private final ManagedChannel channel;

        Leader(int port) {
            channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        }

        /// Sends the log's first entries, or a heartbeat if there are none, on a stream that stays open, and returns whether that was
        /// taken.
        boolean announce(String self, long term, String raftId, List<LogEntryProto> entries)
                throws Exception {
            if (raftId.isEmpty()) {
                return false;
            }
            CompletableFuture<AppendEntriesReplyProto> answer = new CompletableFuture<>();
            StreamObserver<AppendEntriesRequestProto> stream =
                    RaftServerProtocolServiceGrpc.newStub(channel)
                            .appendEntries(
                                    new StreamObserver<>() {
                                        @Override
                                        public void onNext(AppendEntriesReplyProto reply) {
                                            answer.complete(reply);
                                        }

                                        @Override
                                        public void onError(Throwable t) {
                                            answer.complete(
                                                    AppendEntriesReplyProto.newBuilder()
                                                            .setResult(AppendResult.NOT_LEADER)
                                                            .build());
                                        }

                                        @Override
                                        public void onCompleted() {
                                            onError(new IOException("the stream ended"));
                                        }
                                    });
            stream.onNext(heartbeat(self, term, raftId).addAllEntries(entries).build());
            return answer.get(30, TimeUnit.SECONDS).getResult() != AppendResult.NOT_LEADER;
        }

        boolean getsPreVote(String self, String raftId) {
            return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                    .requestVote(
                            RequestVoteRequestProto.newBuilder()
                                    .setServerRequest(heartbeat(self, 1, raftId).getServerRequest())
                                    .setPreVote(true)
                                    .setCandidateTerm(1)
                                    .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(1))
                                    .build())
                    .getServerReply()
                    .getSuccess();
        }

        private static AppendEntriesRequestProto.Builder heartbeat(
                String self, long term, String raftId) {
            return AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(
                            RaftRpcRequestProto.newBuilder()
                                    .setRequestorId(RaftPeerId.valueOf(self).toByteString())
                                    .setReplyId(RaftPeerId.valueOf(raftId).toByteString())
                                    .setRaftGroupId(
                                            RaftGroupIdProto.newBuilder()
                                                    .setId(
                                                            RaftGroupId.valueOf(TestSettings.GROUP)
                                                                    .toByteString()))
                                    .setCallId(1))
                    .setLeaderTerm(term);
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
