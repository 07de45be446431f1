package io.lattice.raft.peer;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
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

/// One node's stream of requests to one other node. Connects when first used and again after it broke.
///
/// Thread-safe. A callback runs once: with the reply, on the channel's event loop, or with null when the stream
/// broke, in which case the request may or may not have reached the peer. Callbacks must not block.
final class PeerClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    /// A connection isn't given up sooner, however short the election timeouts are.
    private static final Duration SILENCE_MIN = Duration.ofMillis(1_500);

    /// In election timeouts, for what counts as silence. By default it outlasts a network that is down for a second, and TCP's
    /// pause until it tries again.
    private static final int SILENCE_TIMEOUTS = 2;

    private static final long PING_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /// Requests that may be unanswered at once; beyond, further ones fail at once.
    private static final int PENDING_MAX = 10_000;

    private final String peer;
    private final Supplier<ManagedChannel> connector;

    /// Unanswered pings for this long mean that the connection is dead, although nobody closed it: a paused or cut
    /// off peer. A new connection finds out sooner than TCP's retransmissions when the peer is back.
    private final long silenceNanosMax;

    private final LongSupplier clock;
    private final Runnable failing;
    private final Map<Long, Consumer<@Nullable PeerReply>> pending = new HashMap<>();
    private @Nullable ManagedChannel channel;
    private @Nullable Stream stream;
    private long lastId;
    private long lastReplyNanos;
    private long lastPingNanos;
    private long lastOpenedNanos;
    private boolean closed;

    /// @param electionTimeoutMax as it suits the distance between the nodes
    /// @param clock nanoseconds
    /// @param failing runs whenever a stream breaks that has brought no reply; must not block
    PeerClient(
            String peer,
            Supplier<ManagedChannel> connector,
            Duration electionTimeoutMax,
            LongSupplier clock,
            Runnable failing) {
        this.failing = failing;
        this.peer = peer;
        this.connector = connector;
        this.silenceNanosMax =
                Math.max(SILENCE_MIN.toNanos(), SILENCE_TIMEOUTS * electionTimeoutMax.toNanos());
        this.clock = clock;
        this.lastOpenedNanos = clock.getAsLong() - PING_INTERVAL_NANOS;
    }

    /// @param request without an id
    void send(PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        boolean refused;
        boolean sent = false;
        synchronized (this) {
            refused = closed || pending.size() >= PENDING_MAX;
            if (!refused) {
                if (pending.isEmpty()) {
                    lastReplyNanos = clock.getAsLong();
                }
                sent = enqueue(request, callback);
            }
        }
        if (refused) {
            callback.accept(null);
        } else if (!sent) {
            failPending();
        }
    }

    /// Sends on the open stream or a new one; false if that broke at once. Caller holds the lock.
    private boolean enqueue(PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        long id = ++lastId;
        pending.put(id, callback);
        Stream open = openStream();
        if (open.ended) {
            return false;
        }
        open.requests.onNext(request.setId(id).build());
        return true;
    }

    /// Sends what isn't answered. Dropped if the connection is broken or has no room; a broken one is tried again now and then.
    ///
    /// @param request without an id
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

    /// Called regularly: notices a dead connection, and makes gRPC retry a refused one sooner than it would.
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
            if (now - lastReplyNanos >= silenceNanosMax) {
                silent = true;
            } else if (now - lastPingNanos >= PING_INTERVAL_NANOS) {
                lastPingNanos = now;
                sent =
                        enqueue(
                                PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                                _ -> {});
            }
        }
        if (silent) {
            LOG.debug("no answer from {}: connecting anew", peer);
            disconnect();
        } else if (!sent) {
            failPending();
        }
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
        // A stream ends with the context that it is opened in. This may be a client's call, and the
        // stream is for all that follow.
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
        List<Consumer<@Nullable PeerReply>> failed;
        synchronized (this) {
            failed = takePending();
        }
        failed.forEach(callback -> callback.accept(null));
    }

    /// Forgets the stream and what is unanswered on it. Caller holds the lock.
    private List<Consumer<@Nullable PeerReply>> takePending() {
        stream = null;
        List<Consumer<@Nullable PeerReply>> taken = new ArrayList<>(pending.values());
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

    /// The replies of one stream. After the stream has been replaced, what it still says is dropped.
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
            Consumer<@Nullable PeerReply> callback;
            synchronized (PeerClient.this) {
                if (stream != this) {
                    return;
                }
                lastReplyNanos = clock.getAsLong();
                callback = pending.remove(reply.getId());
            }
            if (callback != null) {
                callback.accept(reply);
            }
        }

        @Override
        public void onError(Throwable t) {
            LOG.debug("the stream to {} broke", peer, t);
            if (!replied) {
                failing.run();
            }
            ended();
        }

        @Override
        public void onCompleted() {
            ended();
        }

        private void ended() {
            List<Consumer<@Nullable PeerReply>> failed;
            synchronized (PeerClient.this) {
                ended = true;
                if (stream != this) {
                    return;
                }
                failed = takePending();
            }
            failed.forEach(callback -> callback.accept(null));
        }
    }
}
