package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Iterator;
import java.util.function.BooleanSupplier;

/// Serves calls with the metadata `hasleader: true` (WithRequireLeader of etcd's Go client) only while this node knows of a
/// leader. Without one a unary call is refused at once, and an open stream is ended after three election timeouts in a row, since
/// it costs more to open again than to keep. The bounds are etcd's.
///
/// A new stream is refused after one election timeout without a leader; etcd refuses it at once. It may be a watch that has just
/// lost its node, the leader, and that etcd's client gives up for good when it is refused.
///
/// Thread-safe: calls are opened and told on event loops, answered by whatever thread their service answers on, and ended by the
/// timer.
public final class RequireLeader implements ServerInterceptor {
    /// What a client is told.
    static final Status NO_LEADER = Status.UNAVAILABLE.withDescription("etcdserver: no leader");

    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /// The second look without a leader comes an election timeout after the first.
    private static final int MISSES_BEFORE_REFUSAL = 2;

    private static final int MISSES_MAX = 3;

    private final BooleanSupplier hasLeader;
    private final EndableStreams streams = new EndableStreams();

    /// Only the timer's thread writes it.
    private volatile int misses;

    /// @param hasLeader whether this node knows of a leader
    public RequireLeader(BooleanSupplier hasLeader) {
        this.hasLeader = hasLeader;
    }

    /// Ends the streams that require a leader if there has long been none. Must be called once per election timeout.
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

    /// As in etcd, the first of several values counts.
    private static boolean wanted(Metadata headers) {
        Iterable<String> values = headers.getAll(HAS_LEADER);
        if (values == null) {
            return false;
        }
        Iterator<String> value = values.iterator();
        return value.hasNext() && "true".equals(value.next());
    }
}
