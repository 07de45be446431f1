package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerClientTest {
    private final AtomicLong clock = new AtomicLong();
    private final BlockingQueue<Optional<PeerReply>> answers = new LinkedBlockingQueue<>();

    private void pass(PeerClient client, Duration time) {
        clock.addAndGet(time.toNanos());
        client.tick();
    }

    @ParameterizedTest
    @CsvSource({"100, 0, 1500", "1000, 0, 2000", "3000, 0, 6000", "1000, 8, 4000"})
    void aSilentPeerIsGivenUpAfterTwoElectionTimeoutsAndTheTransferTime(
            long electionMs, int mebibytes, long silenceMs) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerClient client =
                        new PeerClient(
                                "n2",
                                () ->
                                        NettyChannelBuilder.forAddress(
                                                        silent.getLocalSocketAddress())
                                                .usePlaintext()
                                                .build(),
                                Duration.ofMillis(electionMs),
                                clock::get,
                                () -> {},
                                () -> {})) {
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
