package io.lattice.gateway.kv;

import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/// Forwards a gRPC call's events (writable, cancelled, closed) to a [ChunkedRead], if the call
/// turns out to need one. It must be created while the call starts, because it registers the call's
/// handlers. It may then be used from any thread.
final class PacedCall {
    private final Runnable onClose;
    private volatile @Nullable ChunkedRead read;
    private volatile boolean closed;

    /// Registers the handlers on the call.
    ///
    /// @param onClose runs when the client has read the response or has gone; may run twice
    PacedCall(ServerCallStreamObserver<?> call, Runnable onClose) {
        this.onClose = onClose;
        call.setOnReadyHandler(this::ready);
        call.setOnCancelHandler(this::close);
        call.setOnCloseHandler(this::close);
    }

    /// Returns whether the call has been closed or cancelled.
    boolean isClosed() {
        return closed;
    }

    void begin(ChunkedRead begun) {
        read = begun;
        begun.wake();
        if (closed) {
            begun.close();
        }
    }

    /// Wakes the read when the transport becomes writable.
    private void ready() {
        ChunkedRead begun = read;
        if (begun != null) {
            begun.wake();
        }
    }

    private void close() {
        closed = true;
        onClose.run();
        ChunkedRead begun = read;
        if (begun != null) {
            begun.close();
        }
    }
}
