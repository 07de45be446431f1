package io.lattice.gateway.kv;

import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Counts a write's large response (64 KiB or more, such as one with previous values) against the
/// tenant's budget for unread responses ([ResponseMemory]) until the client has read it. If the
/// client takes too long while that memory is needed, its stream is reset. The response already
/// exists once the write is applied, so it cannot wait for memory. Thread-safe.
final class LargeResponse {
    /// Smaller responses are not counted.
    private static final int BYTES_MIN = 64 << 10;

    private final ResponseMemory.Account memory;
    private final StreamControl stream;
    private final AtomicReference<ResponseMemory.@Nullable Claim> claim = new AtomicReference<>();
    private volatile boolean closed;

    /// Creates the accounting for one call.
    ///
    /// @param stream the call's stream, which is reset if the client reads nothing while other
    ///     calls need the memory
    LargeResponse(ResponseMemory.Account memory, StreamControl stream) {
        this.memory = memory;
        this.stream = stream;
    }

    /// Counts the response, which is about to be sent.
    void note(int bytes) {
        if (bytes >= BYTES_MIN) {
            claim.set(memory.note(bytes, () -> stream.reset(false)));
            if (closed) {
                release();
            }
        }
    }

    /// Releases the memory when the client has read everything or has gone. May be called twice.
    void close() {
        closed = true;
        release();
    }

    private void release() {
        ResponseMemory.Claim held = claim.getAndSet(null);
        if (held != null) {
            held.release();
        }
    }
}
