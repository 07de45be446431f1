package io.lattice.raft.peer;

import com.google.common.base.Throwables;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends this node's requests to one other node over a bidirectional gRPC stream. It connects on
/// first use, and reconnects after the stream breaks.
///
/// Thread-safe. Each callback runs once. It receives the response on the channel's event loop, or
/// null if the stream broke. In that case the request may or may not have reached the peer. A
/// forwarded proposal that has certainly not left this node gets the response `NOT_APPENDED`, so
/// that it can go to the next leader. Callbacks must not block.
final class PeerClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    /// The minimum time without a response before a connection is abandoned, however short the
    /// election timeouts are.
    private static final Duration SILENCE_MIN = Duration.ofMillis(1_500);

    /// The time without a response before a connection is abandoned, in election timeouts. With the
    /// defaults, it outlasts a one-second network outage plus TCP's retransmission delay.
    private static final int SILENCE_TIMEOUTS = 2;

    private static final long PING_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /// Pings wait behind a large request, so the permitted silence grows by this time for each
    /// whole MiB of it. On a slower link, a request of 32 MiB would miss its deadline anyway.
    private static final long TRANSFER_NANOS_PER_MIB = TimeUnit.MILLISECONDS.toNanos(250);

    /// The maximum number of requests in flight. Further requests fail immediately.
    private static final int PENDING_MAX = 10_000;

    /// The number of requests over which the round-trip time is measured.
    private static final int ROUND_TRIPS = 8;

    /// Longer than the time between two health reports, so that those need no pings beside them.
    private static final long UNTIMED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(350);

    private static final PeerReply NOT_APPENDED =
            PeerReply.newBuilder()
                    .setForward(
                            ForwardReply.newBuilder().setResult(ForwardReply.Result.NOT_APPENDED))
                    .build();

    private final String peer;
    private final Supplier<ManagedChannel> connector;

    /// If pings get no response for this long, the connection counts as dead although it was not
    /// closed: the peer is paused or partitioned. A fresh connection detects the peer's return
    /// sooner than TCP's retransmissions do.
    private final long silenceNanosMax;

    private final LongSupplier clock;
    private final Runnable failing;
    private final Runnable streamEnded;
    private final Map<Long, Caller> pending = new HashMap<>();
    private final RecentMinimum roundTrip = new RecentMinimum(ROUND_TRIPS);
    private @Nullable ManagedChannel channel;
    private @Nullable Stream stream;
    private long lastId;
    private long lastReplyNanos;
    private long lastPingNanos;
    private long lastOpenedNanos;
    private volatile long lastTimedNanos;
    private boolean closed;
    private LinkState link = LinkState.CLOSED;

    /// The time allowed for the large requests that may still be on their way.
    private long transferNanos;

    /// The id of the last large request. A response to it or to a later one ends the allowance.
    private long lastLargeId;

    /// Waits for the response to one request.
    private record Caller(Consumer<@Nullable PeerReply> callback, boolean forwards) {
        void fail(boolean mayHaveLeft) {
            callback.accept(forwards && !mayHaveLeft ? NOT_APPENDED : null);
        }
    }

    /// Creates a client that is not connected yet.
    ///
    /// @param electionTimeoutMax the maximum election timeout, which reflects the latency between
    ///     the nodes
    /// @param clock supplies the time in nanoseconds
    /// @param failing runs whenever a stream breaks before it has delivered any response; must not
    ///     block
    /// @param streamEnded runs whenever a stream ends that has delivered a response; must not block
    PeerClient(
            String peer,
            Supplier<ManagedChannel> connector,
            Duration electionTimeoutMax,
            LongSupplier clock,
            Runnable failing,
            Runnable streamEnded) {
        this.streamEnded = streamEnded;
        this.failing = failing;
        this.peer = peer;
        this.connector = connector;
        this.silenceNanosMax =
                Math.max(SILENCE_MIN.toNanos(), SILENCE_TIMEOUTS * electionTimeoutMax.toNanos());
        this.clock = clock;
        this.lastOpenedNanos = clock.getAsLong() - PING_INTERVAL_NANOS;
        this.lastTimedNanos = clock.getAsLong();
    }

    /// Sends a request, and passes the response or null to the callback.
    ///
    /// @param request the request without an id, which this method assigns
    void send(PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        Caller caller =
                new Caller(
                        request.getTerm().hasHealth() ? timed(callback) : callback,
                        request.hasForward());
        boolean refused;
        boolean sent = false;
        synchronized (this) {
            refused = closed || pending.size() >= PENDING_MAX;
            if (!refused) {
                if (pending.isEmpty()) {
                    lastReplyNanos = clock.getAsLong();
                }
                sent = enqueue(request, caller);
            }
        }
        if (!sent) {
            if (!refused) {
                failPending();
            }
            caller.fail(/* mayHaveLeft= */ false);
        }
    }

    /// Measures a health report or a ping, whose response waits for nothing.
    private Consumer<@Nullable PeerReply> timed(Consumer<@Nullable PeerReply> callback) {
        long sentNanos = clock.getAsLong();
        lastTimedNanos = sentNanos;
        return reply -> {
            if (reply != null) {
                roundTrip.add(clock.getAsLong() - sentNanos);
            }
            callback.accept(reply);
        };
    }

    /// Returns the shortest recent round-trip time, or 0 if it is unknown or the link is down. Sends a ping
    /// for later calls if no health report was sent lately.
    long measureRoundTrip() {
        if (clock.getAsLong() - lastTimedNanos >= UNTIMED_NANOS_MAX) {
            send(ping(), timed(_ -> {}));
        }
        synchronized (this) {
            return link == LinkState.OPEN ? roundTrip.get() : 0;
        }
    }

    private static PeerRequest.Builder ping() {
        return PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance());
    }

    /// Sends a request on the open stream, opening one if necessary. Returns false if the stream
    /// broke immediately. The caller holds the lock.
    private boolean enqueue(PeerRequest.Builder request, Caller caller) {
        Stream open = openStream();
        if (open.ended) {
            return false;
        }
        long id = ++lastId;
        pending.put(id, caller);
        PeerRequest built = request.setId(id).build();
        int mebibytes = built.getSerializedSize() >> 20;
        if (mebibytes > 0) {
            transferNanos = Math.max(transferNanos, mebibytes * TRANSFER_NANOS_PER_MIB);
            lastLargeId = id;
        }
        open.requests.onNext(built);
        return true;
    }

    /// Sends a one-way message, which gets no response. The message is dropped if the connection is
    /// broken or not writable. A broken connection is retried periodically.
    ///
    /// @param request the message without an id, which this method assigns
    void tell(PeerRequest.Builder request) {
        boolean broken;
        synchronized (this) {
            boolean mayOpen = clock.getAsLong() - lastOpenedNanos >= PING_INTERVAL_NANOS;
            if (closed || (stream == null && !mayOpen)) {
                return;
            }
            Stream open = openStream();
            broken = open.ended;
            if (!broken && open.requests.isReady()) {
                open.requests.onNext(request.setId(++lastId).build());
            }
        }
        if (broken) {
            failPending();
        }
    }

    /// Detects a dead connection, and makes gRPC retry a refused connection sooner than it
    /// otherwise would. Called periodically.
    void tick() {
        boolean sent = true;
        boolean silent = false;
        synchronized (this) {
            if (closed || channel == null) {
                return;
            }
            long now = clock.getAsLong();
            if (pending.isEmpty()) {
                lastReplyNanos = now;
                return;
            }
            if (now - lastReplyNanos >= silenceNanosMax + transferNanos) {
                silent = true;
            } else if (now - lastPingNanos >= PING_INTERVAL_NANOS) {
                lastPingNanos = now;
                sent = enqueue(ping(), new Caller(_ -> {}, /* forwards= */ false));
            }
        }
        if (silent) {
            LOG.debug("no response from {}: reconnecting", peer);
            disconnect();
        } else if (!sent) {
            failPending();
        }
    }

    synchronized LinkState state() {
        return link == LinkState.OPEN && transferNanos > 0 ? LinkState.TRANSFERRING : link;
    }

    private Stream openStream() {
        Stream open = stream;
        if (open != null) {
            return open;
        }
        ManagedChannel connected = channel;
        if (connected == null) {
            connected = connector.get();
            channel = connected;
        }
        connected.resetConnectBackoff();
        lastOpenedNanos = clock.getAsLong();
        Stream opened = new Stream();
        // A stream is cancelled with the gRPC context in which it was opened. The current context
        // may belong to a client's call, but the stream must also serve all later requests.
        Context caller = Context.ROOT.attach();
        try {
            opened.requests =
                    (ClientCallStreamObserver<PeerRequest>)
                            ClientCalls.asyncBidiStreamingCall(
                                    connected.newCall(
                                            PeerWire.EXCHANGE,
                                            PeerTraffic.to(connected.authority())
                                                    .counted(CallOptions.DEFAULT)),
                                    opened);
        } finally {
            Context.ROOT.detach(caller);
        }
        stream = opened;
        return opened;
    }

    private void disconnect() {
        ManagedChannel old;
        synchronized (this) {
            old = channel;
            channel = null;
        }
        if (old != null) {
            old.shutdownNow();
        }
        failPending();
    }

    private void failPending() {
        List<Caller> failed;
        synchronized (this) {
            failed = takePending();
        }
        failed.forEach(caller -> caller.fail(/* mayHaveLeft= */ true));
    }

    /// Forgets the stream, and removes and returns the callers of its in-flight requests. The
    /// caller holds the lock.
    private List<Caller> takePending() {
        stream = null;
        transferNanos = 0;
        List<Caller> taken = new ArrayList<>(pending.values());
        pending.clear();
        return taken;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        disconnect();
    }

    /// Receives the responses of one gRPC stream to the peer. Responses that arrive after the
    /// stream has been replaced are dropped.
    private final class Stream implements StreamObserver<PeerReply> {
        // Set right after construction, before anybody else sees the stream.
        @SuppressWarnings("NullAway.Init")
        private ClientCallStreamObserver<PeerRequest> requests;

        // Guarded by the client's lock. A stream may break while it is being opened.
        private boolean ended;

        // Only the transport's callbacks use this, and they run one at a time.
        private boolean replied;

        @Override
        public void onNext(PeerReply reply) {
            replied = true;
            Caller caller;
            synchronized (PeerClient.this) {
                if (stream != this) {
                    return;
                }
                lastReplyNanos = clock.getAsLong();
                link = LinkState.OPEN;
                if (reply.getId() >= lastLargeId) {
                    transferNanos = 0;
                }
                caller = pending.remove(reply.getId());
            }
            if (caller != null) {
                caller.callback().accept(reply);
            }
        }

        @Override
        public void onError(Throwable t) {
            LOG.debug("the stream to {} broke", peer, t);
            if (!replied) {
                failing.run();
            }
            ended(isRefusal(t) ? LinkState.REFUSED : LinkState.CLOSED);
        }

        @Override
        public void onCompleted() {
            ended(LinkState.CLOSED);
        }

        private static boolean isRefusal(Throwable failure) {
            Throwable cause = Throwables.getRootCause(failure);
            // A timeout is a ConnectException too. The launcher sets a locale with English
            // messages.
            return cause instanceof ConnectException
                    && String.valueOf(cause.getMessage()).contains("Connection refused");
        }

        private void ended(LinkState found) {
            List<Caller> failed;
            synchronized (PeerClient.this) {
                ended = true;
                if (stream == null || stream == this) {
                    link = found;
                }
                if (stream != this) {
                    return;
                }
                failed = takePending();
            }
            if (replied) {
                streamEnded.run();
            }
            // The channel never retries, so a stream whose connection was refused has had no other.
            boolean connected = replied || found != LinkState.REFUSED;
            failed.forEach(caller -> caller.fail(/* mayHaveLeft= */ connected));
        }
    }
}
