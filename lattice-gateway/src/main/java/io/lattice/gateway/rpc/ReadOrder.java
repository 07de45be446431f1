package io.lattice.gateway.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.raft.read.ReadIndex;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;

/// Keeps the serializable reads of one node's clients from going back in time when a sick member
/// starts or stops relaying them. A read that it has relayed waits for a read index on the other
/// member. Its own reads wait for one until it has caught up with all that it has relayed.
///
/// A relayed stream outlasts the sickness. Its responses are therefore noted by their revisions, so
/// that they delay a read only while this member really lacks one of them.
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
    private final IntToLongFunction revisions;
    private final AtomicLong relayed = new AtomicLong();
    private final AtomicBoolean catchingUp = new AtomicBoolean();

    /// The highest revision that a relayed stream has shown, by keyspace, until it is applied here.
    private final Map<Integer, Long> shown = new ConcurrentHashMap<>();

    /// The number of relayed responses whose state this member has applied.
    private volatile long covered;

    ReadOrder(ReadIndex readIndex, Duration timeout, IntToLongFunction revisions) {
        this.revisions = revisions;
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

    /// Notes that a client is about to get another member's response that shows nothing after a
    /// revision of a keyspace.
    public void noteRelayed(int keyspace, long revision) {
        shown.merge(keyspace, revision, Math::max);
    }

    /// Returns whether the serializable read of the current call has to wait for a read index.
    boolean needsReadIndex() {
        return covered != relayed.get() || IS_DIVERTED.get() || lacksShownRevision();
    }

    private boolean lacksShownRevision() {
        if (shown.isEmpty()) {
            return false;
        }
        int keyspace = Tenant.current().keyspace();
        return shown.getOrDefault(keyspace, 0L) > revisions.applyAsLong(keyspace);
    }

    /// Starts to find out whether this member has caught up, unless that is known.
    public void catchUp() {
        shown.forEach((keyspace, revision) -> {
            if (revision <= revisions.applyAsLong(keyspace)) {
                shown.remove(keyspace, revision);
            }
        });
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
