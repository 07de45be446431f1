package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerClientTest {
    private final AtomicLong clock = new AtomicLong();
    private final BlockingQueue<Optional<PeerReply>> answers = new LinkedBlockingQueue<>();

    private void pass(PeerClient client, Duration time) {
        clock.addAndGet(time.toNanos());
        client.tick();
    }

    private PeerClient clientOf(SocketAddress peer, long electionMs) {
        return new PeerClient(
                "n2",
                () -> NettyChannelBuilder.forAddress(peer).usePlaintext().disableRetry().build(),
                Duration.ofMillis(electionMs),
                clock::get,
                () -> {},
                () -> {});
    }

    private void forward(PeerClient client) {
        client.send(
                PeerRequest.newBuilder().setForward(ForwardRequest.getDefaultInstance()),
                reply -> answers.add(Optional.ofNullable(reply)));
    }

    @Test
    void aProposalToAClosedPortIsNotAppendedAndOtherRequestsFail() throws Exception {
        // The bound socket keeps the port from others, and refuses connections.
        try (Socket closed = new Socket()) {
            closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (PeerClient client = clientOf(closed.getLocalSocketAddress(), 1000)) {
                for (int attempt = 0; attempt < 5; attempt++) {
                    forward(client);
                    assertThat(answers.poll(10, TimeUnit.SECONDS))
                            .map(reply -> reply.getForward().getResult())
                            .contains(ForwardReply.Result.NOT_APPENDED);
                }

                client.send(
                        PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                        reply -> answers.add(Optional.ofNullable(reply)));
                assertThat(answers.poll(10, TimeUnit.SECONDS)).isEqualTo(Optional.empty());
            }
        }
    }

    @Test
    void aProposalWhoseConnectionBreaksStaysUndecided() throws Exception {
        try (ServerSocket dying = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerClient client = clientOf(dying.getLocalSocketAddress(), 1000)) {
            forward(client);
            dying.accept().close();

            assertThat(answers.poll(10, TimeUnit.SECONDS)).isEqualTo(Optional.empty());
        }
    }

    @ParameterizedTest
    @CsvSource({"100, 0, 1500", "1000, 0, 2000", "3000, 0, 6000", "1000, 8, 4000"})
    void aSilentPeerIsGivenUpAfterTwoElectionTimeoutsAndTheTransferTime(
            long electionMs, int mebibytes, long silenceMs) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerClient client = clientOf(silent.getLocalSocketAddress(), electionMs)) {
            client.send(
                    PeerRequest.newBuilder()
                            .setTerm(TermRequest.getDefaultInstance())
                            .setGroupId(ByteString.copyFrom(new byte[mebibytes << 20])),
                    reply -> answers.add(Optional.ofNullable(reply)));

            pass(client, Duration.ofMillis(silenceMs - 1));
            assertThat(answers).isEmpty();

            pass(client, Duration.ofMillis(1));
            // From this thread or the channel's: whichever notices first that the stream has ended.
            assertThat(answers.poll(10, TimeUnit.SECONDS)).isEqualTo(Optional.empty());
            assertThat(answers).as("further answers").isEmpty();
        }
    }
}
