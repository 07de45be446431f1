package io.lattice.gateway.routing;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import java.io.OutputStream;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/// A gRPC interceptor that keeps calls away from a Raft group that does not have their tenant. The
/// state machine fences commands. This class fences everything else, at three points:
///
/// - A call is checked when it starts, and again when its request is complete.
/// - A read is checked once more before its response. A residence never returns to an earlier
///   state, so the tenant was also here in between, when the read took its view.
/// - A stream or a waiting call is checked before each message, and by [#endMoved].
///
/// A refused call ends with [#FENCED]. If the tenant has moved, the trailers say where to.
/// Thread-safe.
public final class TenantFence implements ServerInterceptor {
    static final Status FENCED = ErrorMapper.status(Refusal.FENCED);

    /// The trailers that name the group to which the tenant has moved, and the epoch of that move.
    static final Metadata.Key<String> MOVED_TO =
            Metadata.Key.of("lattice-moved-to", Metadata.ASCII_STRING_MARSHALLER);

    static final Metadata.Key<String> MOVED_AT =
            Metadata.Key.of("lattice-moved-at", Metadata.ASCII_STRING_MARSHALLER);

    /// The trailer of a call that is held because of an etcd that its tenant follows.
    static final Metadata.Key<String> ADOPTING =
            Metadata.Key.of("lattice-adopting", Metadata.ASCII_STRING_MARSHALLER);

    /// Marks a call that was refused before. It is not served while its tenant is frozen, because it
    /// would only add another refused command to the log.
    static final Metadata.Key<String> REPEATED =
            Metadata.Key.of("lattice-repeated", Metadata.ASCII_STRING_MARSHALLER);

    private final IntFunction<Keyspace> keyspaces;
    private final Predicate<Keyspace> withheld;
    private final EndableStreams streams = new EndableStreams();

    /// Creates the fence of one group.
    ///
    /// @param keyspaces returns the latest state that this node has of a keyspace in the group
    /// @param withheld tests whether another group may have superseded a keyspace
    public TenantFence(IntFunction<Keyspace> keyspaces, Predicate<Keyspace> withheld) {
        this.withheld = withheld;
        this.keyspaces = keyspaces;
    }

    /// Returns whether a status says that the fence has refused a call.
    static boolean hasRefused(Status status) {
        return status.getCode() == FENCED.getCode()
                && Refusal.FENCED.text().equals(status.getDescription());
    }

    /// Returns whether a call lasts until the client or a change of the keys ends it.
    public static boolean isLasting(MethodDescriptor<?, ?> method) {
        return MethodTrait.LASTING.appliesTo(method);
    }

    /// Returns whether a call waits in the queue of a lock or an election.
    static boolean isWaiting(MethodDescriptor<?, ?> method) {
        return method.getType() == MethodDescriptor.MethodType.UNARY && isLasting(method);
    }

    /// Ends the idle streams and waiting calls whose tenants have left.
    public void endMoved() {
        streams.endDenied();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Route route = Tenant.current().route();
        String method = call.getMethodDescriptor().getFullMethodName();
        Keyspace state = keyspaces.apply(route.keyspace());
        FencedCall<Q, A> fenced =
                new FencedCall<>(call, route, MethodTrait.REPEATABLE.appliesTo(method));
        if (!route.leadsTo(state)
                || withholds(state, call)
                || (state.residence().getState() == Residence.State.FROZEN
                        && headers.containsKey(REPEATED))) {
            fenced.close(FENCED, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        if (isLasting(call.getMethodDescriptor())) {
            return streams.guard(fenced, headers, next, () -> fenced.hasLeft() ? FENCED : null);
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(fenced, headers)) {
            @Override
            public void onMessage(Q request) {
                if (request instanceof TxnRequest txn && RequestChecks.isReadOnly(txn)) {
                    fenced.reads = true;
                }
                super.onMessage(request);
            }

            @Override
            public void onHalfClose() {
                if (fenced.hasLeft()) {
                    fenced.close(FENCED, new Metadata());
                } else {
                    super.onHalfClose();
                }
            }
        };
    }

    private boolean withholds(Keyspace state, ServerCall<?, ?> call) {
        return withheld.test(state) && !MethodTrait.REPAIRS.appliesTo(call.getMethodDescriptor());
    }

    private final class FencedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Route route;

        /// Whether the response has yet to be checked.
        private volatile boolean reads;

        private volatile boolean closed;

        FencedCall(ServerCall<Q, A> call, Route route, boolean reads) {
            super(call);
            this.route = route;
            this.reads = reads;
        }

        boolean hasLeft() {
            Keyspace state = keyspaces.apply(route.keyspace());
            return !route.leadsTo(state) || withholds(state, this);
        }

        @Override
        public void sendHeaders(Metadata headers) {
            if (reads && hasLeft()) {
                close(FENCED, new Metadata());
            } else if (!closed) {
                reads = false;
                super.sendHeaders(headers);
            }
        }

        @Override
        public void sendMessage(A message) {
            if (!closed) {
                super.sendMessage(message);
            } else if (message instanceof LongMessage parts) {
                parts.openProtobuf(OutputStream.nullOutputStream());
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (closed) {
                return;
            }
            closed = true;
            if (hasRefused(status) || (reads && hasLeft())) {
                super.close(FENCED, destination());
            } else {
                super.close(status, trailers);
            }
        }

        private Metadata destination() {
            Residence residence = keyspaces.apply(route.keyspace()).residence();
            Move move = residence.getMove();
            Metadata trailers = new Metadata();
            if (residence.getState() == Residence.State.GONE
                    && !move.getTarget().isEmpty()
                    && route.epoch() >= move.getOrigin()) {
                trailers.put(MOVED_TO, move.getTarget());
                trailers.put(MOVED_AT, Long.toString(move.getEpoch()));
            }
            if (residence.hasAdoption()) {
                trailers.put(ADOPTING, "true");
            }
            return trailers;
        }
    }
}
