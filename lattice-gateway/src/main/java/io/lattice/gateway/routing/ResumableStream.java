package io.lattice.gateway.routing;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.gateway.wire.StreamControl;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/// A client's watch or keepalive stream, which continues on another member after a [StreamHandover].
/// The client notices nothing. Each part of the stream is a [RoutedCall].
///
/// The stream belongs to its connection's event loop. A service may respond from any thread.
final class ResumableStream<Q, A> extends ServerCall.Listener<Q> {
    private final TenantRouter router;
    private final ServerCall<Q, A> call;
    private final Metadata headers;
    private final Context context = Context.current();
    private final Executor loop = CallLoop.current();
    private final Attributes attributes;

    /// The requests that a resumed part has not asked for yet. The client is asked for more only when
    /// there are none.
    private final ArrayDeque<Q> backlog = new ArrayDeque<>(0);

    private Part part;
    private volatile boolean begun;
    private boolean askedClient;
    private boolean halfClosed;
    private boolean over;

    private ResumableStream(TenantRouter router, ServerCall<Q, A> call, Metadata headers) {
        this.router = router;
        this.call = call;
        this.headers = headers;
        this.attributes = StreamControl.captured(call);
        this.part = new Part(false);
    }

    static <Q, A> ResumableStream<Q, A> start(
            TenantRouter router, ServerCall<Q, A> call, Metadata headers) {
        headers.discardAll(StreamHandover.STATE);
        ResumableStream<Q, A> stream = new ResumableStream<>(router, call, headers);
        stream.part.service = RoutedCall.start(router, stream.part, headers);
        return stream;
    }

    @SuppressWarnings("unchecked") // The requests come from the service of this method.
    private void handOver(StreamHandover handover) {
        handover.requests().reversed().forEach(request -> backlog.addFirst((Q) request));
        headers.discardAll(StreamHandover.STATE);
        headers.put(StreamHandover.STATE, handover.state());
        Part ended = part;
        part = new Part(true);
        later(() -> {
            ended.service.onCancel();
            if (!over) {
                part.service = RoutedCall.start(router, part, headers);
                part.service.onReady();
            }
        });
    }

    private void later(Runnable task) {
        CallLoop.later(
                loop,
                () -> {
                    try {
                        context.run(task);
                    } catch (RuntimeException e) {
                        part.close(ErrorMapper.status(e), new Metadata());
                    }
                });
    }

    /// Passes as many requests to a resumed part as it has asked for.
    private void feed() {
        while (!over && part.demand > 0 && !backlog.isEmpty()) {
            part.demand--;
            part.service.onMessage(backlog.remove());
        }
        if (over || part.demand == 0) {
            return;
        }
        if (!halfClosed && !askedClient) {
            askedClient = true;
            call.request(1);
        } else if (halfClosed && !part.requestsEnded) {
            part.requestsEnded = true;
            part.service.onHalfClose();
        }
    }

    @Override
    public void onMessage(Q message) {
        if (part.resumed) {
            askedClient = false;
            backlog.add(message);
            feed();
        } else {
            part.service.onMessage(message);
        }
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
        if (part.resumed) {
            feed();
        } else {
            part.service.onHalfClose();
        }
    }

    @Override
    public void onReady() {
        part.service.onReady();
    }

    @Override
    public void onCancel() {
        over = true;
        part.service.onCancel();
    }

    @Override
    public void onComplete() {
        over = true;
        part.service.onComplete();
    }

    /// The call as the router sees it until the next handover.
    private final class Part extends SimpleForwardingServerCall<Q, A> {
        private final boolean resumed;
        private ServerCall.Listener<Q> service = new ServerCall.Listener<>() {};
        private long demand;
        private boolean requestsEnded;
        private volatile boolean responded;

        Part(boolean resumed) {
            super(call);
            this.resumed = resumed;
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void request(int count) {
            if (resumed) {
                later(() -> {
                    demand += count;
                    feed();
                });
            } else {
                super.request(count);
            }
        }

        @Override
        public void sendHeaders(Metadata responseHeaders) {
            responded = true;
            if (!begun) {
                begun = true;
                super.sendHeaders(responseHeaders);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (status.getCause() instanceof StreamHandover handover) {
                handOver(handover);
            } else if (resumed
                    && !responded
                    && !status.isOk()
                    && status.getCode() != Status.Code.UNAVAILABLE) {
                // The stream's token may have expired long ago. Only this code makes a client try
                // again.
                super.close(StreamHandover.INTERRUPTED, new Metadata());
            } else {
                super.close(status, trailers);
            }
        }
    }
}
