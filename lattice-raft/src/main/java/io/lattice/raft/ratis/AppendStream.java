package io.lattice.raft.ratis;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/// A gRPC stream of AppendEntries requests from the leader to one follower. It tracks the requests
/// in flight, detects when the stream breaks or stalls, and opens another stream after a backoff.
/// Sending never blocks.
///
/// A stream has stalled when no response has arrived for [#STALL_NANOS] plus the time that the
/// bytes in flight take on a very slow link. The limit doubles with each consecutive stall, so that
/// a request of any size eventually gets through.
///
/// One thread at a time sends and polls. Responses arrive on an event loop.
final class AppendStream {
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long SLOW_LINK_NANOS_PER_BYTE = TimeUnit.SECONDS.toNanos(1) / (512 << 10);
    private static final int STALL_DOUBLINGS_MAX = 4;

    /// A restarted follower serves nothing until it is reached, so the pauses are short for about a
    /// minute. Later they are long, because the attempts of hundreds of groups add up.
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long SHORT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long LONG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int SHORT_PAUSES = 240;

    /// The first index of a request without entries.
    static final long NO_ENTRY = -1;

    private final CheckedSupplier<
                    ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto>, IOException>
            calls;
    private final Timekeeper latency;
    private final boolean insistent;
    private final BiConsumer<Long, AppendEntriesReplyProto> responses;
    private final Runnable broken;

    private volatile @Nullable Call call;

    // Since the last response.
    private volatile int failures;
    private volatile int stalls;

    private long pausedUntilNanos = System.nanoTime();

    /// Why a stream ended.
    ///
    /// @param firstIndex the first entry that got no response, or [#NO_ENTRY]
    record Failure(Status status, long firstIndex) {}

    private record Request(long callId, long firstIndex, int bytes, Timekeeper.Context timer) {}

    /// Creates a stream, which is opened by the first request.
    ///
    /// @param latency measures the time from each request to its response
    /// @param insistent whether the pauses stay short
    /// @param responses receives the first index of a request and its response; must not block
    /// @param broken is called when [#poll] has a failure to report; must not block
    AppendStream(
            CheckedSupplier<
                            ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto>,
                            IOException>
                    calls,
            Timekeeper latency,
            boolean insistent,
            BiConsumer<Long, AppendEntriesReplyProto> responses,
            Runnable broken) {
        this.calls = calls;
        this.latency = latency;
        this.insistent = insistent;
        this.responses = responses;
        this.broken = broken;
    }

    /// Sends a request, and opens a stream first if none is open.
    ///
    /// @throws IOException if the connections to the follower are permanently closed
    void send(AppendEntriesRequestProto request) throws IOException {
        Call current = call;
        if (current == null) {
            current = new Call(calls.get());
            call = current;
            current.start();
        }
        current.send(request);
    }

    /// Returns whether a stream is open and has not broken.
    boolean isOpen() {
        Call current = call;
        return current != null && current.closed == null;
    }

    /// Abandons the stream if it has broken or stalled, and starts the backoff.
    ///
    /// @return the failure, or null if the stream is healthy
    @Nullable Failure poll() {
        Call current = call;
        if (current == null) {
            return null;
        }
        Status status = current.closed;
        if (status == null && current.hasStalled()) {
            stalls = Math.min(stalls + 1, STALL_DOUBLINGS_MAX);
            status = Status.DEADLINE_EXCEEDED.withDescription("no response");
            current.grpc.cancel("the stream has stalled", null);
        }
        if (status == null) {
            return null;
        }
        long firstIndex = firstIndexInFlight();
        call = null;
        pause();
        return new Failure(status, firstIndex);
    }

    /// Counts a failure, and begins the pause that follows it.
    void pause() {
        int inARow = failures + 1;
        failures = inARow;
        pausedUntilNanos =
                System.nanoTime()
                        + (inARow == 1
                                ? FIRST_PAUSE_NANOS
                                : insistent || inARow <= SHORT_PAUSES
                                        ? SHORT_PAUSE_NANOS
                                        : LONG_PAUSE_NANOS);
    }

    /// Returns how long nothing may be sent; 0 if there is no pause.
    long pauseNanos() {
        return Math.max(0, pausedUntilNanos - System.nanoTime());
    }

    /// Returns whether the stream has failed and no response has arrived since. Thread-safe.
    boolean isFailing() {
        return failures > 0;
    }

    /// Returns the number of requests in flight. Thread-safe.
    int requestsInFlight() {
        Call current = call;
        return current == null ? 0 : current.requests.get();
    }

    /// Returns the total size of the requests in flight. Thread-safe.
    long bytesInFlight() {
        Call current = call;
        return current == null ? 0 : current.bytes.get();
    }

    /// Returns how long the requests in flight take on a very slow link. Thread-safe.
    long transferNanos() {
        return bytesInFlight() * SLOW_LINK_NANOS_PER_BYTE;
    }

    /// Returns the first entry of the oldest request in flight, or [#NO_ENTRY].
    long firstIndexInFlight() {
        Call current = call;
        Request oldest = current == null ? null : current.inFlight.peek();
        return oldest == null ? NO_ENTRY : oldest.firstIndex();
    }

    /// Ends the stream after the requests in flight: a removed member still gets its last entries.
    void close() {
        Call current = call;
        call = null;
        if (current != null) {
            current.grpc.halfClose();
        }
    }

    private final class Call extends ClientCall.Listener<AppendEntriesReplyProto> {
        private final ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> grpc;
        private final Queue<Request> inFlight = new ConcurrentLinkedQueue<>();
        private final AtomicInteger requests = new AtomicInteger();
        private final AtomicLong bytes = new AtomicLong();
        private volatile long progressNanos;
        private volatile @Nullable Status closed;

        Call(ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> grpc) {
            this.grpc = grpc;
        }

        void start() {
            grpc.start(this, new Metadata());
            grpc.request(Integer.MAX_VALUE);
        }

        void send(AppendEntriesRequestProto request) {
            int size = request.getSerializedSize();
            if (requests.getAndIncrement() == 0) {
                progressNanos = System.nanoTime();
            }
            bytes.addAndGet(size);
            inFlight.add(
                    new Request(
                            request.getServerRequest().getCallId(),
                            request.getEntriesCount() == 0
                                    ? NO_ENTRY
                                    : request.getEntries(0).getIndex(),
                            size,
                            latency.time()));
            grpc.sendMessage(request);
        }

        boolean hasStalled() {
            long limit = (STALL_NANOS + bytes.get() * SLOW_LINK_NANOS_PER_BYTE) << stalls;
            return requests.get() > 0 && System.nanoTime() - progressNanos > limit;
        }

        /// Responses to heartbeats may come out of order or not at all, so a response settles all
        /// earlier requests.
        @Override
        public void onMessage(AppendEntriesReplyProto response) {
            if (call != this) {
                return;
            }
            progressNanos = System.nanoTime();
            failures = 0;
            stalls = 0;
            long callId = response.getServerReply().getCallId();
            long firstIndex = NO_ENTRY;
            for (Request oldest = inFlight.peek();
                    oldest != null && oldest.callId() <= callId;
                    oldest = inFlight.peek()) {
                inFlight.remove();
                bytes.addAndGet(-oldest.bytes());
                requests.decrementAndGet();
                oldest.timer().stop();
                firstIndex = oldest.firstIndex();
            }
            responses.accept(firstIndex, response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closed = status;
            broken.run();
        }
    }
}
