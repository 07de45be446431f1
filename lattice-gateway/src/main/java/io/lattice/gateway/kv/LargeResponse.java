package io.lattice.gateway.kv;

import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Counts the answer of a write, which is there when the write is applied, until its client has taken it. Thread-safe.
final class LargeResponse {
    /// Smaller ones aren't counted.
    private static final int BYTES_MIN = 64 << 10;

    private final ResponseMemory.Account memory;
    private final StreamControl stream;
    private final AtomicReference<ResponseMemory.@Nullable Claim> claim = new AtomicReference<>();
    private volatile boolean closed;

    /// @param stream of the call, which is ended if the client takes nothing while others need the memory
    LargeResponse(ResponseMemory.Account memory, StreamControl stream) {
        this.memory = memory;
        this.stream = stream;
    }

    /// The answer is about to be sent.
    void note(int bytes) {
        if (bytes >= BYTES_MIN) {
            claim.set(memory.note(bytes, () -> stream.reset(false)));
            if (closed) {
                release();
            }
        }
    }

    /// The client has taken everything, or has gone. Perhaps twice.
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
