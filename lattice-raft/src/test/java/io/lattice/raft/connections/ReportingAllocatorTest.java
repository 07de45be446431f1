package io.lattice.raft.connections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it replaces what the process has for uncaught exceptions")
class ReportingAllocatorTest {
    private final List<Throwable> told = new ArrayList<>();
    private final Thread.UncaughtExceptionHandler before =
            Thread.getDefaultUncaughtExceptionHandler();

    @BeforeEach
    void listen() {
        Thread.setDefaultUncaughtExceptionHandler((_, e) -> told.add(e));
    }

    @AfterEach
    void restore() {
        Thread.setDefaultUncaughtExceptionHandler(before);
    }

    /// Has no memory left.
    private static final class Full extends AbstractByteBufAllocator {
        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            throw new OutOfMemoryError("full");
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            throw new OutOfMemoryError("full");
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }

    @Test
    void lackOfMemoryIsToldToTheProcess() {
        ByteBufAllocator allocator = new ReportingAllocator(new Full());

        assertThatThrownBy(() -> allocator.buffer(1, 2)).isInstanceOf(OutOfMemoryError.class);
        assertThatThrownBy(() -> allocator.directBuffer(1)).isInstanceOf(OutOfMemoryError.class);

        assertThat(told).hasSize(2).allMatch(OutOfMemoryError.class::isInstance);
    }

    @Test
    void buffersAreThoseOfThePool() {
        ByteBuf buffer = new ReportingAllocator(UnpooledByteBufAllocator.DEFAULT).buffer(3, 5);

        assertThat(buffer.maxCapacity()).isEqualTo(5);
        assertThat(told).isEmpty();
        buffer.release();
    }
}
