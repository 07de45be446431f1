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

/// Detects Ratis connections that are dead although the peer is alive, and replaces them.
///
/// Ratis relies on TCP, which retransmits less and less often while the network is down. After the
/// network recovers, a connection can stay silent for as long again, up to two minutes. During that
/// time a node that was partitioned hears from no leader and gets no votes. If the peer's host has
/// died, the silence can last for hours. Lattice's own peer channel, in contrast, drops a silent
/// connection within seconds.
///
/// This class therefore periodically sends a probe on each connection. The peer responds to it at
/// once, even while it writes a snapshot to disk. A connection that does not respond is suspect
/// until the peer responds on Lattice's own channel. If the connection then fails another probe, it
/// is closed. A peer that is paused or down keeps its connections.
///
/// On a slow link the probe queues behind the entries and snapshots in flight, so its timeout grows
/// by their transfer time. The heartbeat connection carries neither, and so reveals at once that a
/// link was down.
///
/// The Raft ticker thread polls this class. Responses arrive on any thread.
final class DeadConnections {
    private static final Logger LOG = LoggerFactory.getLogger(DeadConnections.class);

    /// The interval between two probes of a suspect peer.
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Peers that are not suspect are probed once in this many rounds.
    private static final int ROUNDS = 3;

    /// The minimum timeout of a probe, however short the election timeouts are.
    private static final Duration ANSWER_MIN = Duration.ofMillis(1_500);

    /// The timeout of a probe, in election timeouts.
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

    /// Peers with a probe in flight.
    private final Set<RaftPeerId> asked = ConcurrentHashMap.newKeySet();

    private final Set<RaftPeerId> inDoubt = ConcurrentHashMap.newKeySet();

    // Used by the ticker thread only.
    private long nextNanos = System.nanoTime();
    private int round;

    /// Creates the detector.
    ///
    /// @param members sends requests to the other nodes over Lattice's own peer channel
    /// @param appenders supplies the appenders of all groups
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
            LOG.info("{} answers, but not on Ratis' connection: reconnecting", id);
            channels.connectAnew(id);
        }
    }

    /// Checks whether a node responds on Lattice's own peer channel.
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

    /// Checks whether a probe gets any response before its timeout. A missing connection counts as
    /// a response, because Ratis reconnects by itself in that case.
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
