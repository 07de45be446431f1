package io.lattice.raft.ratis;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerWire;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Has Ratis connect anew to a node when a connection to it is dead, and not the node.
///
/// Ratis leaves it to TCP, which tries ever more rarely while the network is down. When that is back, a connection stays silent for as
/// long again, up to two minutes, in which a node that was cut off hears no leader and gets no votes. If the node's host has died, it may
/// be hours. Our own channel gives up a silent connection within seconds.
///
/// So each connection is asked now and then what the other end answers at once, even while it writes a snapshot to its disk. One that
/// says nothing is in doubt until the node answers on our own channel. If the connection doesn't even then, it is closed. A node that is
/// paused or away keeps its connections.
///
/// On a slow link the question waits behind the entries and snapshots in flight, so it gets the time that those take.
/// The connection for heartbeats carries none of them, and shows at once that a link was down.
///
/// Looked at by the Raft ticker; answers come on any thread.
final class DeadConnections {
    private static final Logger LOG = LoggerFactory.getLogger(DeadConnections.class);

    /// Between two looks at peers that are in doubt.
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Looks at those in doubt for one at the others.
    private static final int ROUNDS = 3;

    /// An answer may take so long at least, however short the election timeouts are.
    private static final Duration ANSWER_MIN = Duration.ofMillis(1_500);

    /// In election timeouts, for the same.
    private static final int ANSWER_TIMEOUTS = 2;

    /// The slowest link that is not mistaken for a dead one, in bytes for each millisecond.
    private static final long SLOW_LINK_BYTES_PER_MS = 128;

    /// Limits that allowance, because a dead connection fills the windows of all groups.
    private static final long TRANSFER_MS_MAX = TimeUnit.SECONDS.toMillis(30);

    private static final PeerRequest QUESTION =
            PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()).build();

    private final Supplier<PeerSender> members;
    private final Supplier<List<LogAppenders>> appenders;
    private final long answerMsMax;

    /// Peers that have been asked.
    private final Set<RaftPeerId> asked = ConcurrentHashMap.newKeySet();

    private final Set<RaftPeerId> inDoubt = ConcurrentHashMap.newKeySet();

    // Of the ticker.
    private long nextNanos = System.nanoTime();
    private int round;

    /// @param members reaches the other nodes by our own channel
    /// @param appenders those of all groups
    DeadConnections(
            Supplier<PeerSender> members,
            Supplier<List<LogAppenders>> appenders,
            Duration electionTimeoutMax) {
        this.appenders = appenders;
        this.members = members;
        this.answerMsMax =
                Math.max(ANSWER_MIN.toMillis(), ANSWER_TIMEOUTS * electionTimeoutMax.toMillis());
    }

    void poll(long nowNanos, PeerChannels channels) {
        if (nowNanos - nextNanos < 0) {
            return;
        }
        nextNanos = nowNanos + PAUSE_NANOS;
        round = (round + 1) % ROUNDS;
        for (RaftPeer peer : channels.peers()) {
            RaftPeerId id = peer.getId();
            if ((round == 0 || inDoubt.contains(id)) && asked.add(id)) {
                var _ = check(id, channels).whenComplete((_, _) -> asked.remove(id));
            }
        }
    }

    private CompletableFuture<Void> check(RaftPeerId id, PeerChannels channels) {
        if (!inDoubt.contains(id)) {
            return areAnswered(id, channels)
                    .thenAccept(answered -> {
                        if (!answered) {
                            inDoubt.add(id);
                        }
                    });
        }
        return isThere(id)
                .thenCompose(there ->
                        there
                                ? areAnswered(id, channels)
                                        .thenAccept(answered -> decide(id, answered, channels))
                                : CompletableFuture.completedFuture(null));
    }

    private void decide(RaftPeerId id, boolean answered, PeerChannels channels) {
        inDoubt.remove(id);
        if (!answered) {
            LOG.info("{} answers, but not on Ratis' connection: connecting anew", id);
            channels.connectAnew(id);
        }
    }

    /// Whether a node answers on our own channel.
    private CompletableFuture<Boolean> isThere(RaftPeerId id) {
        CompletableFuture<Boolean> there = new CompletableFuture<>();
        members.get()
                .send(id.toString(), QUESTION.toBuilder(), reply -> there.complete(reply != null));
        return there;
    }

    private CompletableFuture<Boolean> areAnswered(RaftPeerId id, PeerChannels channels) {
        CompletableFuture<Boolean> data =
                isAnswered(
                        channels.openForData(id),
                        answerMsMax
                                + Math.min(
                                        bytesInFlight(id) / SLOW_LINK_BYTES_PER_MS,
                                        TRANSFER_MS_MAX));
        return isAnswered(channels.openForHeartbeats(id), answerMsMax)
                .thenCompose(
                        answered -> answered ? data : CompletableFuture.completedFuture(false));
    }

    private long bytesInFlight(RaftPeerId id) {
        return appenders.get().stream()
                .map(group -> group.get(id.toString()))
                .filter(Objects::nonNull)
                .mapToLong(PushingAppender::bytesInFlight)
                .sum();
    }

    /// Whether anything comes. That there is no connection is an answer too: Ratis tries again by itself.
    private CompletableFuture<Boolean> isAnswered(
            @Nullable ManagedChannel connection, long timeoutMs) {
        if (connection == null) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        CallOptions options =
                CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS);
        StreamObserver<PeerRequest> question =
                ClientCalls.asyncBidiStreamingCall(
                        connection.newCall(PeerWire.EXCHANGE, options),
                        new StreamObserver<PeerReply>() {
                            @Override
                            public void onNext(PeerReply reply) {
                                answered.complete(true);
                            }

                            @Override
                            public void onError(Throwable t) {
                                answered.complete(
                                        Status.fromThrowable(t).getCode()
                                                != Status.Code.DEADLINE_EXCEEDED);
                            }

                            @Override
                            public void onCompleted() {
                                answered.complete(true);
                            }
                        });
        question.onNext(QUESTION);
        question.onCompleted();
        return answered;
    }
}
