package io.lattice.gateway.auth;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.rpc.CallPlace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A gRPC call listener for a call whose start is deferred until this node has applied the log
/// entry that issued the call's auth token (see [AuthGate]). It buffers the call's events and
/// replays them to the service once the call starts. The buffer holds at most one request, because no
/// further one is read until a service asks for it. The call's [CallPlace] is held until [#begin] or
/// [#refuse] has been called. Confined to the call's event loop.
final class LateListener<Q> extends ServerCall.Listener<Q> {
    private static final Logger LOG = LoggerFactory.getLogger(LateListener.class);

    private final Executor loop;
    private final CallPlace place = CallPlace.current();
    private final List<Consumer<ServerCall.Listener<Q>>> missed = new ArrayList<>();
    private ServerCall.@Nullable Listener<Q> service;
    private boolean over;

    LateListener(Executor loop) {
        this.loop = loop;
        place.hold();
    }

    /// Starts the call unless the client has cancelled it. May be called from any thread.
    void begin(Supplier<ServerCall.Listener<Q>> start) {
        onLoop(() -> start(start));
    }

    private void onLoop(Runnable part) {
        try {
            loop.execute(() -> {
                place.release();
                part.run();
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("an event loop has ended, and its calls with it", e);
        }
    }

    private void start(Supplier<ServerCall.Listener<Q>> start) {
        if (over) {
            return;
        }
        ServerCall.Listener<Q> begun = start.get();
        service = begun;
        missed.forEach(event -> event.accept(begun));
        missed.clear();
    }

    /// Closes the call with an error before it has started. May be called from any thread.
    void refuse(ServerCall<Q, ?> call, StatusRuntimeException why) {
        onLoop(() -> {
            if (!over) {
                over = true;
                Metadata trailers = why.getTrailers();
                call.close(why.getStatus(), trailers == null ? new Metadata() : trailers);
            }
        });
    }

    private void tell(Consumer<ServerCall.Listener<Q>> event) {
        ServerCall.Listener<Q> begun = service;
        if (begun != null) {
            event.accept(begun);
        } else if (!over) {
            missed.add(event);
        }
    }

    @Override
    public void onMessage(Q message) {
        tell(begun -> begun.onMessage(message));
    }

    @Override
    public void onHalfClose() {
        tell(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
        over |= service == null;
        tell(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
        over |= service == null;
        tell(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
        tell(ServerCall.Listener::onReady);
    }
}
