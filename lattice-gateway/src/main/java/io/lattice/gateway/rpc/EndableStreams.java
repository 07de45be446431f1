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

/// Streams that may be ended from outside of their services. Thread-safe: calls are opened and told on event loops, answered by
/// whatever thread their service answers on, and ended by a timer.
public final class EndableStreams {
    /// With the keyspaces that they belong to.
    private final Map<EndableCall<?, ?>, Integer> open = new ConcurrentHashMap<>();

    /// Starts a call, and remembers it if it is a stream.
    ///
    /// @param keyspace to find it by, see [#end]
    <Q, A> ServerCall.Listener<Q> start(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next, int keyspace) {
        var type = call.getMethodDescriptor().getType();
        if (type.clientSendsOneMessage() && type.serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        return open(new EndableCall<>(call, open, () -> null), headers, next, keyspace);
    }

    /// Starts a call that ends as soon as its client loses access. That is checked before each
    /// message in either direction, and by [#endDenied].
    ///
    /// @param denial returns the status to end the call with, or null; must be quick and thread-safe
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

    /// Ends the streams of some keyspaces.
    void end(IntPredicate keyspaces, Status status) {
        open.forEach((stream, keyspace) -> {
            if (keyspaces.test(keyspace)) {
                stream.end(status);
            }
        });
    }

    /// A stream that may be ended from outside of its service, which is then told that it was cancelled. What the service still
    /// answers until it knows is dropped.
    private static final class EndableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Map<EndableCall<?, ?>, Integer> open;
        private final Supplier<@Nullable Status> denial;

        /// Guarded by this: a gRPC call isn't thread-safe, and the timer isn't the thread of the service.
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

        /// The service didn't end the stream itself, so to it this is no completion.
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
