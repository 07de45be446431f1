package io.lattice.gateway.wire;

import io.lattice.raft.connections.ReportingAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/// A buffer allocator that adjusts the size of gRPC's outbound message buffers. For a packed
/// message (several messages sent as one, see [PackedMessages]), it enlarges the first buffer to
/// hold all of them. For other messages it caps buffers at 128 KiB. Each buffer is sent when it is
/// full, so a slow client holds less memory.
public final class RoomyAllocator extends ReportingAllocator {
    /// Maximum size of a message buffer. gRPC requests up to 1 MiB but accepts a smaller buffer.
    private static final int BUFFER_BYTES_MAX = 128 << 10;

    /// Creates an allocator for one connection.
    ///
    /// @param pool the allocator that all connections share
    public RoomyAllocator(ByteBufAllocator pool) {
        super(pool);
    }

    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        int room = PackedMessages.takeRoom();
        if (room > initialCapacity) {
            return super.buffer(room, room);
        }
        boolean ofMessage = initialCapacity == maxCapacity;
        return ofMessage && initialCapacity > BUFFER_BYTES_MAX
                ? super.buffer(BUFFER_BYTES_MAX, BUFFER_BYTES_MAX)
                : super.buffer(initialCapacity, maxCapacity);
    }
}
