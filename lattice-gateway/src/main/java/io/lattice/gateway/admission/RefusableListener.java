package io.lattice.gateway.admission;

import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;

/// A gRPC call listener that lets an interceptor refuse a call when its request arrives. After a
/// refusal the service sees a cancellation and receives no further events. Otherwise the listener
/// forwards all events, and runs the service's `onHalfClose` in a given gRPC context.
///
/// @param <Q> the request type
public abstract class RefusableListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final Context context;
    private boolean refused;

    /// Wraps a service's listener.
    ///
    /// @param context the context in which the service handles the call
    protected RefusableListener(ServerCall.Listener<Q> service, Context context) {
        super(service);
        this.context = context;
    }

    /// Cancels the call for the service and drops all later events. The caller must close the call.
    protected final void refuse() {
        refused = true;
        super.onCancel();
    }

    protected final boolean isRefused() {
        return refused;
    }

    @Override
    public void onMessage(Q message) {
        if (!refused) {
            super.onMessage(message);
        }
    }

    /// Forwards the event in the call's context. A service handles a single-request call here.
    @Override
    public void onHalfClose() {
        if (refused) {
            return;
        }
        Context outer = context.attach();
        try {
            super.onHalfClose();
        } finally {
            context.detach(outer);
        }
    }

    @Override
    public void onCancel() {
        if (!refused) {
            super.onCancel();
        }
    }

    @Override
    public void onComplete() {
        if (!refused) {
            super.onComplete();
        }
    }

    @Override
    public void onReady() {
        if (!refused) {
            super.onReady();
        }
    }
}
