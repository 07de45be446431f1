package io.lattice.raft.connections;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.Supplier;

/// Takes its buffers from another allocator. Those who ask for buffers catch all errors and go on. So where there is no memory for one, this
/// tells whoever the process has for uncaught exceptions.
public class ReportingAllocator extends AbstractByteBufAllocator {
    private final ByteBufAllocator pool;

    /// @param pool that all connections share
    public ReportingAllocator(ByteBufAllocator pool) {
        super(true);
        this.pool = pool;
    }

    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        return reporting(() -> pool.buffer(initialCapacity, maxCapacity));
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return pool.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        return reporting(() -> pool.directBuffer(initialCapacity, maxCapacity));
    }

    private static ByteBuf reporting(Supplier<ByteBuf> buffer) {
        try {
            return buffer.get();
        } catch (OutOfMemoryError e) {
            Thread.UncaughtExceptionHandler process = Thread.getDefaultUncaughtExceptionHandler();
            if (process != null) {
                process.uncaughtException(Thread.currentThread(), e);
            }
            throw e;
        }
    }

    @Override
    public boolean isDirectBufferPooled() {
        return pool.isDirectBufferPooled();
    }
}
