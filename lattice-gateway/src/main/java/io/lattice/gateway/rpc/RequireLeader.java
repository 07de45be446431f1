package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Iterator;
import java.util.function.BooleanSupplier;

/// A gRPC interceptor that serves calls with the metadata `hasleader: true` (`WithRequireLeader` in
/// etcd's Go client) only while this node knows of a leader. Without a leader, a unary call is
/// refused immediately. An open stream is ended only after three consecutive election timeouts,
/// because reopening a stream costs more than keeping it. These thresholds are etcd's.
///
/// Unlike etcd, which refuses to open a stream immediately, Lattice refuses only after one election
/// timeout without a leader. The stream may be a watch that is reconnecting because its node, the
/// leader, has just failed. etcd's client abandons such a watch permanently if it is refused.
///
/// Thread-safe. Calls start and receive their callbacks on event loops, services respond on any
/// thread, and the timer thread ends the streams.
public final class RequireLeader implements ServerInterceptor {
    /// The error that clients receive.
    public static final Status NO_LEADER =
            Status.UNAVAILABLE.withDescription("etcdserver: no leader");

    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /// The second poll that finds no leader comes one election timeout after the first.
    private static final int MISSES_BEFORE_REFUSAL = 2;

    private static final int MISSES_MAX = 3;

    private final BooleanSupplier hasLeader;
    private final EndableStreams streams = new EndableStreams();

    /// Only the timer's thread writes it.
    private volatile int misses;

    /// Creates the interceptor.
    ///
    /// @param hasLeader reports whether this node knows of a leader
    public RequireLeader(BooleanSupplier hasLeader) {
        this.hasLeader = hasLeader;
    }

    /// Ends the streams that require a leader if three consecutive polls have found none. Must be
    /// called once per election timeout.
    public void poll() {
        int missesNow = hasLeader.getAsBoolean() ? 0 : misses + 1;
        misses = missesNow;
        if (missesNow >= MISSES_MAX) {
            streams.end(_ -> true, NO_LEADER);
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!wanted(headers)) {
            return next.startCall(call, headers);
        }
        boolean refusable =
                call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY
                        || misses >= MISSES_BEFORE_REFUSAL;
        if (refusable && !hasLeader.getAsBoolean()) {
            call.close(NO_LEADER, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return streams.start(call, headers, next, 0);
    }

    /// Returns whether a call requires a leader. As in etcd, the first of several values counts.
    public static boolean wanted(Metadata headers) {
        Iterable<String> values = headers.getAll(HAS_LEADER);
        if (values == null) {
            return false;
        }
        Iterator<String> value = values.iterator();
        return value.hasNext() && "true".equals(value.next());
    }
}
