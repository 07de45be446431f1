package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PeerClientsTest {
    /// The first connection of a process loads gRPC, which takes a busy machine longer than a peer may be silent.
    @BeforeAll
    static void connectOnce() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerClients clients =
                        new PeerClients(
                                "n1~a",
                                _ -> "127.0.0.1:" + silent.getLocalPort(),
                                null,
                                Duration.ofSeconds(1))) {
            clients.send(
                    "n1",
                    PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                    _ -> {});
            silent.accept().close();
        }
    }

    @Test
    void theConnectionToARemovedMemberIsClosedAndWhatWaitsOnItFails() throws Exception {
        Map<String, String> members = new ConcurrentHashMap<>();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerClients clients =
                        new PeerClients("n1~a", members::get, null, Duration.ofSeconds(1))) {
            members.put("n2", "127.0.0.1:" + silent.getLocalPort());
            CompletableFuture<Boolean> unanswered = new CompletableFuture<>();
            clients.send(
                    "n2",
                    PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                    reply -> unanswered.complete(reply == null));
            try (Socket connection = silent.accept()) {
                clients.tick();
                assertThat(unanswered).isNotDone();

                members.remove("n2");
                clients.tick();

                assertThat(unanswered.get(30, TimeUnit.SECONDS)).isTrue();
                // Up to the end of the connection.
                connection.setSoTimeout(30_000);
                assertThat(connection.getInputStream().readAllBytes().length).isLessThan(1_000);
            }
        }
    }

    /// Whoever sends first opens the stream, perhaps on behalf of a client whose call is over before the next one's.
    @Test
    void aStreamOutlivesTheCallInWhichItWasOpened() throws Exception {
        AtomicInteger streams = new AtomicInteger();
        BlockingQueue<Runnable> replies = new LinkedBlockingQueue<>();
        Server peer =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(answeringLater(streams, replies))
                        .build()
                        .start();
        try (PeerClients clients =
                new PeerClients(
                        "n1~a", _ -> "127.0.0.1:" + peer.getPort(), null, Duration.ofSeconds(1))) {
            Context.CancellableContext call = Context.current().withCancellation();
            CompletableFuture<Boolean> first = new CompletableFuture<>();
            call.run(() -> send(clients, first));
            Runnable reply = replies.take();

            call.cancel(null);
            CompletableFuture<Boolean> second = new CompletableFuture<>();
            send(clients, second);
            reply.run();
            replies.take().run();

            assertThat(first.get(10, TimeUnit.SECONDS)).isTrue();
            assertThat(second.get(10, TimeUnit.SECONDS)).isTrue();
            assertThat(streams).hasValue(1);
        } finally {
            peer.shutdownNow();
        }
    }

    private static void send(PeerClients clients, CompletableFuture<Boolean> answered) {
        clients.send(
                "n2",
                PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                reply -> answered.complete(reply != null));
    }

    private static ServerServiceDefinition answeringLater(
            AtomicInteger streams, BlockingQueue<Runnable> replies) {
        return ServerServiceDefinition.builder(PeerWire.SERVICE)
                .addMethod(
                        PeerWire.EXCHANGE,
                        ServerCalls.asyncBidiStreamingCall(observer -> {
                            streams.incrementAndGet();
                            return new StreamObserver<PeerRequest>() {
                                @Override
                                public void onNext(PeerRequest request) {
                                    replies.add(() ->
                                            observer.onNext(
                                                    PeerReply.newBuilder()
                                                            .setId(request.getId())
                                                            .build()));
                                }

                                @Override
                                public void onError(Throwable t) {
                                    // The test ends by closing the connection.
                                }

                                @Override
                                public void onCompleted() {
                                    observer.onCompleted();
                                }
                            };
                        }))
                .build();
    }
}
