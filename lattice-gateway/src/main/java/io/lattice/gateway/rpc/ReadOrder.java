package io.lattice.gateway.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.raft.read.ReadIndex;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/// Keeps the serializable reads of one node's clients from going back in time when a sick member
/// starts or stops relaying them. A read that it has relayed waits for a read index on the other
/// member. Its own reads wait for one until it has caught up with all that it has relayed.
///
/// It is also the interceptor that recognizes the relayed calls. Thread-safe.
public final class ReadOrder implements ServerInterceptor {
    /// Marks a call that a member of the group has relayed.
    public static final Metadata.Key<String> DIVERTED =
            Metadata.Key.of("lattice-diverted", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<Boolean> IS_DIVERTED =
            Context.keyWithDefault(DIVERTED.name(), false);

    private final ReadIndex readIndex;
    private final Duration timeout;
    private final AtomicLong relayed = new AtomicLong();
    private final AtomicBoolean catchingUp = new AtomicBoolean();

    /// The number of relayed responses whose state this member has applied.
    private volatile long covered;

    ReadOrder(ReadIndex readIndex, Duration timeout) {
        this.readIndex = readIndex;
        this.timeout = timeout;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return headers.containsKey(DIVERTED)
                ? Contexts.interceptCall(
                        Context.current().withValue(IS_DIVERTED, true), call, headers, next)
                : next.startCall(call, headers);
    }

    /// Notes that a client is about to get another member's response.
    public void noteRelayed() {
        relayed.incrementAndGet();
    }

    /// Returns whether the serializable read of the current call has to wait for a read index.
    boolean needsReadIndex() {
        return covered != relayed.get() || IS_DIVERTED.get();
    }

    /// Starts to find out whether this member has caught up, unless that is known.
    public void catchUp() {
        long wanted = relayed.get();
        if (covered != wanted && catchingUp.compareAndSet(false, true)) {
            readIndex.await(
                    System.nanoTime() + timeout.toNanos(),
                    () -> {
                        covered = wanted;
                        catchingUp.set(false);
                    },
                    _ -> catchingUp.set(false));
        }
    }
}
