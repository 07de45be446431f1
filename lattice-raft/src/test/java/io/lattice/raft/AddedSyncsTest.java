package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.powercut.PowerCut;
import io.lattice.raft.powercut.SyncRecorder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the fsyncs that Ratis omits. Nodes in another process reach the states in which each one
/// matters, and then lose everything that they have not fsynced.
@Tag("faults")
class AddedSyncsTest {
    private static final long NO_CHECKPOINTS = 1_000_000;

    @TempDir static Path root;
    private static Path written;
    private static Path left;

    @BeforeAll
    static void cutThePower() throws Exception {
        SyncRecorder recorder = SyncRecorder.create(root);
        written = recorder.root();
        left = root.resolve("left");
        Path output = root.resolve("output");
        Process nodes =
                RecordedNodes.process(
                                recorder,
                                AddedSyncsTest.class,
                                TestNode.addresses(5).stream()
                                        .map(address -> Integer.toString(address.port()))
                                        .toList())
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(nodes.waitFor(Duration.ofMinutes(3)) && nodes.exitValue() == 0)
                    .as(Files.readString(output))
                    .isTrue();
        } finally {
            nodes.destroyForcibly().waitFor();
        }
        new PowerCut(written, recorder.notes()).leave(left, () -> false);
    }

    private static void assertSurvive(String pattern) throws IOException {
        try (Stream<Path> tree = Files.walk(written)) {
            assertThat(
                            tree.map(written::relativize)
                                    .filter(file -> file.toString().matches(pattern)))
                    .isNotEmpty()
                    .allSatisfy(file ->
                            assertThat(left.resolve(file))
                                    .hasSameBinaryContentAs(written.resolve(file)));
        }
    }

    @Test
    void aNewSegmentSurvivesOnceAnEntryInItIsAcknowledged() throws IOException {
        assertSurvive("log/.*/log_inprogress_\\d+");
    }

    @Test
    void aReceivedSnapshotSurvives() throws IOException {
        assertSurvive("snapshot/n2/.*/checkpoint-.*/(CURRENT|MANIFEST-\\d+|\\d+.sst)");
    }

    @Test
    void aCandidatesVoteSurvivesOnceItRequestsOthers() throws IOException {
        assertSurvive("vote/n1/.*/raft-meta");
    }

    /// Runs the nodes.
    ///
    /// @param arguments the folder of all nodes, and five ports
    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        rollSegments(folder.resolve("log"), addresses(arguments[1]));
        receiveSnapshot(folder.resolve("snapshot"), addresses(arguments[2], arguments[3]));
        requestVote(folder.resolve("vote"), addresses(arguments[4], arguments[5]));
    }

    private static List<PeerAddress> addresses(String... ports) {
        return IntStream.range(0, ports.length)
                .mapToObj(i ->
                        new PeerAddress("n" + (i + 1), "127.0.0.1", Integer.parseInt(ports[i])))
                .toList();
    }

    private static void rollSegments(Path folder, List<PeerAddress> one) throws Exception {
        TestNode node = TestNode.start(TestNode.settings(folder, "n1", one), NO_CHECKPOINTS);
        for (int i = 0; i < 5; i++) {
            node.put("key", "v".repeat(40_000));
        }
    }

    private static void receiveSnapshot(Path folder, List<PeerAddress> two) throws Exception {
        List<PeerAddress> voter = two.subList(0, 1);
        List<PeerAddress> listener = two.subList(1, 2);
        TestNode leader =
                TestNode.start(TestNode.settings(folder.resolve("n1"), "n1", voter, List.of()), 20);
        while (leader.handle().view().startIndex() <= 0) {
            leader.put("key", "v".repeat(4_000));
        }
        leader.configure(voter, listener);
        TestNode.start(
                        TestNode.settings(folder.resolve("n2"), "n2", voter, listener),
                        NO_CHECKPOINTS)
                .get("key");
    }

    private static void requestVote(Path folder, List<PeerAddress> two) throws Exception {
        TestNodes nodes = new TestNodes(id -> TestNode.settings(folder.resolve(id), id, two));
        nodes.start(two);
        nodes.get("n1").put("key", "1");
        nodes.stop(nodes.get("n2"));
        Server voter =
                await().atMost(TestNodes.LIMIT)
                        .ignoreException(IOException.class)
                        .until(
                                () ->
                                        NettyServerBuilder.forAddress(
                                                        new InetSocketAddress(
                                                                "127.0.0.1", two.getLast().port()))
                                                .addService(new HaltingVoter())
                                                .build()
                                                .start(),
                                Objects::nonNull);
        voter.awaitTermination();
    }

    /// Grants pre-votes, and ends the process at the first request for a real vote.
    private static final class HaltingVoter extends RaftServerProtocolServiceImplBase {
        @Override
        public void requestVote(
                RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> replies) {
            if (!request.getPreVote()) {
                Runtime.getRuntime().halt(0);
            }
            RequestVoteReplyProto.Builder reply =
                    RequestVoteReplyProto.newBuilder()
                            .setTerm(request.getCandidateTerm())
                            .setLastEntry(request.getCandidateLastEntry());
            reply.getServerReplyBuilder()
                    .setSuccess(true)
                    .setReplyId(request.getServerRequest().getReplyId())
                    .setRequestorId(request.getServerRequest().getRequestorId());
            replies.onNext(reply.build());
            replies.onCompleted();
        }
    }
}
