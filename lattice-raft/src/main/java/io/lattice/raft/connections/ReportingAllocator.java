package io.lattice.raft.connections;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.Supplier;

/// A Netty buffer allocator that delegates to another one and reports an `OutOfMemoryError` to the
/// process's default uncaught exception handler. The code that allocates buffers catches all errors
/// and continues, so the error would otherwise go unnoticed.
public class ReportingAllocator extends AbstractByteBufAllocator {
    private final ByteBufAllocator pool;

    /// Creates an allocator that wraps `pool`.
    ///
    /// @param pool the allocator that all connections share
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
