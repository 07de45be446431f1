package io.lattice.gateway.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Tracks open gRPC streams and long-lived calls so that code outside their services can end them,
/// for example when the leader is lost or a client loses access.
///
/// Thread-safe. Calls start and receive their callbacks on event loops, services respond on any
/// thread, and a timer thread ends the calls.
public final class EndableStreams {
    /// The open calls, each with its keyspace (the ID of its tenant's data).
    private final Map<EndableCall<?, ?>, Integer> open = new ConcurrentHashMap<>();

    /// Starts a call, and tracks it if it is a stream.
    ///
    /// @param keyspace the keyspace by which [#end] selects the stream
    <Q, A> ServerCall.Listener<Q> start(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next, int keyspace) {
        var type = call.getMethodDescriptor().getType();
        if (type.clientSendsOneMessage() && type.serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        return open(new EndableCall<>(call, open, () -> null), headers, next, keyspace);
    }

    /// Starts a call that ends as soon as its client loses access. Access is checked before each
    /// message in either direction, and by [#endDenied].
    ///
    /// @param denial returns the status to end the call with, or null; must be quick and
    ///     thread-safe
    public <Q, A> ServerCall.Listener<Q> guard(
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next,
            Supplier<@Nullable Status> denial) {
        return open(
                new EndableCall<>(call, open, denial), headers, next, Tenant.current().keyspace());
    }

    private <Q, A> ServerCall.Listener<Q> open(
            EndableCall<Q, A> stream,
            Metadata headers,
            ServerCallHandler<Q, A> next,
            int keyspace) {
        open.put(stream, keyspace);
        return new Listener<>(next.startCall(stream, headers), stream);
    }

    /// Ends the guarded calls that have lost access while they were idle.
    public void endDenied() {
        open.keySet().forEach(EndableCall::endIfDenied);
    }

    /// Ends the streams of the keyspaces that match a predicate.
    void end(IntPredicate keyspaces, Status status) {
        open.forEach((stream, keyspace) -> {
            if (keyspaces.test(keyspace)) {
                stream.end(status);
            }
        });
    }

    /// A call that can be ended from outside its service. The service then sees the call as
    /// cancelled. Responses that the service sends before it notices are dropped.
    private static final class EndableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Map<EndableCall<?, ?>, Integer> open;
        private final Supplier<@Nullable Status> denial;

        /// Guarded by this, because a gRPC call is not thread-safe and the timer runs on a
        /// different thread than the service.
        private boolean closed;

        /// Written under this.
        private volatile boolean ended;

        EndableCall(
                ServerCall<Q, A> call,
                Map<EndableCall<?, ?>, Integer> open,
                Supplier<@Nullable Status> denial) {
            super(call);
            this.open = open;
            this.denial = denial;
        }

        void endIfDenied() {
            Status status = denial.get();
            if (status != null) {
                end(status);
            }
        }

        void end(Status status) {
            synchronized (this) {
                if (closed) {
                    return;
                }
                ended = true;
                close(status, new Metadata());
            }
        }

        boolean ended() {
            return ended;
        }

        void over() {
            open.remove(this);
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(A message) {
            endIfDenied();
            if (!closed) {
                super.sendMessage(message);
            }
        }

        @Override
        public synchronized boolean isReady() {
            return !closed && super.isReady();
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                over();
                super.close(status, trailers);
            }
        }
    }

    private static final class Listener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final EndableCall<Q, ?> stream;

        Listener(ServerCall.Listener<Q> service, EndableCall<Q, ?> stream) {
            super(service);
            this.stream = stream;
        }

        @Override
        public void onMessage(Q message) {
            stream.endIfDenied();
            if (!stream.ended()) {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            stream.endIfDenied();
            if (!stream.ended()) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            stream.over();
            super.onCancel();
        }

        /// Reports a cancellation instead of a completion if the service did not end the call
        /// itself.
        @Override
        public void onComplete() {
            if (stream.ended()) {
                super.onCancel();
            } else {
                super.onComplete();
            }
        }
    }
}
