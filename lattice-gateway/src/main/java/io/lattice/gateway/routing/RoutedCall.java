package io.lattice.gateway.routing;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.lock.QueueTicket;
import io.lattice.gateway.lock.SessionLease;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.RefusalCause;
import io.lattice.statemachine.txn.Refusal;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One client's call, which is served by one attempt after another until the fence lets one through.
///
/// A call with a single request keeps that request, and can be repeated until its response begins. A
/// stream of requests can be repeated only until an attempt asks for one of them. After that, the
/// client gets UNAVAILABLE, and resumes its watches and keepalives by itself.
///
/// The call belongs to its connection's event loop, which is also its clock. An attempt may respond from
/// any thread.
final class RoutedCall<Q, A> extends ServerCall.Listener<Q> {

    private static final long PAUSE_MS_MIN = 2;
    private static final long PAUSE_MS_MAX = 50;

    /// A waiting call whose attempt has lasted this long was being served. Its refusal starts the
    /// timeout again, so that it outlasts any number of moves.
    private static final long SERVED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Router router;
    private final ServerCall<Q, A> call;
    private final Metadata headers;
    private final Context context;
    private final EventExecutor loop;
    private final boolean singleRequest;

    /// The transport offers this only while the call starts.
    private final @Nullable StreamControl control;

    /// The listener of the current attempt, or null between two attempts.
    private ServerCall.@Nullable Listener<Q> service;

    /// The messages of a stream that have arrived while an attempt was starting. gRPC delivers a
    /// waiting message at once when the service asks for one, which is before it returns its listener.
    private final List<Q> early = new ArrayList<>(0);

    private volatile @Nullable Q request;
    private volatile boolean received;
    private boolean halfClosed;
    private boolean over;
    private long pauseMs;
    private long firstRefusalNanos;

    private RoutedCall(Router router, ServerCall<Q, A> call, Metadata headers) {
        this.router = router;
        this.call = call;
        this.headers = headers;
        this.singleRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
        this.context =
                TenantFence.isWaiting(call.getMethodDescriptor())
                        ? new QueueTicket().in(Context.current())
                        : Context.current();
        this.loop = CallLoop.current();
        this.control = StreamControl.of(call).orElse(null);
    }

    static <Q, A> RoutedCall<Q, A> start(Router router, ServerCall<Q, A> call, Metadata headers) {
        if (TenantFence.isLasting(call.getMethodDescriptor())) {
            SessionLease.choose(headers);
        }
        RoutedCall<Q, A> routed = new RoutedCall<>(router, call, headers);
        Tenant tenant = Tenant.current();
        Context outer = routed.context.attach();
        try {
            routed.service =
                    router.start(
                            tenant,
                            routed.new Attempt(tenant, call.getAttributes()),
                            headers,
                            routed.loop);
        } finally {
            routed.context.detach(outer);
        }
        return routed;
    }

    /// Ends an attempt that the fence has refused, and schedules the next one.
    private void refused(Tenant tenant, Metadata trailers, long beganNanos) {
        ServerCall.Listener<Q> abandoned = service;
        if (over || abandoned == null) {
            return;
        }
        service = null;
        abandoned.onCancel();
        if (pauseMs == 0) {
            router.countDelayed();
        }
        long now = loop.ticker().nanoTime();
        boolean hasWaited =
                TenantFence.isLasting(call.getMethodDescriptor())
                        && now - beganNanos >= SERVED_NANOS;
        if (pauseMs == 0 || hasWaited) {
            firstRefusalNanos = now;
            headers.discardAll(TenantFence.REPEATED);
            headers.put(TenantFence.REPEATED, "true");
        } else if (now - firstRefusalNanos >= router.timeoutNanos()) {
            if (trailers.containsKey(TenantFence.ADOPTING)) {
                call.close(ErrorMapper.status(Refusal.NOT_RELAYED), new Metadata());
            } else {
                call.close(tenant.elsewhere().getStatus(), RefusalCause.UNREACHED_GROUP.trailers());
            }
            return;
        }
        context.run(() -> CallTrace.current().enter(Stage.QUEUE));
        pauseMs =
                router.follow(tenant, trailers)
                        ? PAUSE_MS_MIN
                        : Math.clamp(2 * pauseMs, PAUSE_MS_MIN, PAUSE_MS_MAX);
        var _ = loop.schedule(context.wrap(this::repeat), pauseMs, TimeUnit.MILLISECONDS);
    }

    private void repeat() {
        if (over) {
            return;
        }
        try {
            CallTrace.current().enter(Stage.EXECUTING);
            Tenant tenant = router.readmit(headers);
            tenant.in(context).run(() -> attempt(tenant));
        } catch (RuntimeException e) {
            call.close(
                    ErrorMapper.status(e),
                    Objects.requireNonNullElseGet(Status.trailersFromThrowable(e), Metadata::new));
        }
    }

    private void attempt(Tenant tenant) {
        Attributes attributes = call.getAttributes();
        StreamControl taken = control;
        if (taken != null) {
            attributes = attributes.toBuilder().set(StreamControl.OF_CALL, () -> taken).build();
        }
        Attempt attempt = new Attempt(tenant, attributes);
        ServerCall.Listener<Q> started = router.start(tenant, attempt, headers, loop);
        service = started;
        Q kept = request;
        if (kept != null && !attempt.closed) {
            started.onMessage(kept);
        }
        early.forEach(started::onMessage);
        early.clear();
        if (halfClosed && !attempt.closed) {
            started.onHalfClose();
        }
        if (call.isReady() && !attempt.closed) {
            started.onReady();
        }
    }

    @Override
    public void onMessage(Q message) {
        if (singleRequest && !received) {
            request = message;
            received = true;
        }
        if (service != null) {
            service.onMessage(message);
        } else if (!singleRequest) {
            early.add(message);
        }
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
        if (service != null) {
            service.onHalfClose();
        }
    }

    @Override
    public void onReady() {
        if (service != null) {
            service.onReady();
        }
    }

    @Override
    public void onCancel() {
        over = true;
        request = null;
        if (service != null) {
            service.onCancel();
        }
    }

    @Override
    public void onComplete() {
        over = true;
        if (service != null) {
            service.onComplete();
        }
    }

    /// The call as one attempt sees it. Once the attempt is closed, nothing of it reaches the client.
    private final class Attempt extends SimpleForwardingServerCall<Q, A> {
        private final Tenant tenant;
        private final Attributes attributes;
        private final long beganNanos = loop.ticker().nanoTime();
        private volatile boolean repeatable = true;
        private volatile boolean closed;

        Attempt(Tenant tenant, Attributes attributes) {
            super(call);
            this.tenant = tenant;
            this.attributes = attributes;
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void request(int count) {
            if (closed) {
                return;
            }
            if (!singleRequest) {
                repeatable = false;
            }
            if (!received) {
                super.request(count);
            }
        }

        @Override
        public void sendHeaders(Metadata responseHeaders) {
            if (!closed) {
                repeatable = false;
                request = null;
                super.sendHeaders(responseHeaders);
            }
        }

        @Override
        public void sendMessage(A message) {
            if (!closed) {
                super.sendMessage(message);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (closed) {
                return;
            }
            closed = true;
            if (!TenantFence.hasRefused(status)) {
                super.close(status, trailers);
            } else if (repeatable) {
                CallLoop.later(loop, () -> refused(tenant, trailers, beganNanos));
            } else {
                CallLoop.later(
                        loop,
                        () -> {
                            var _ = router.follow(tenant, trailers);
                        });
                super.close(status, new Metadata());
            }
        }
    }
}
