package io.lattice.gateway.kv;

import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/// Tells a [ChunkedRead], once a call needs one, what happens to the call. Made while the call begins; any thread.
final class PacedCall {
    private final Runnable onClose;
    private volatile @Nullable ChunkedRead read;
    private volatile boolean closed;

    /// @param onClose runs when the client has taken the answer, or has gone; perhaps twice
    PacedCall(ServerCallStreamObserver<?> call, Runnable onClose) {
        this.onClose = onClose;
        call.setOnReadyHandler(this::ready);
        call.setOnCancelHandler(this::close);
        call.setOnCloseHandler(this::close);
    }

    /// Whether the call is over for the client.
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

    /// The transport has room.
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
