package io.lattice.gateway.wire;

import io.lattice.raft.connections.ReportingAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/// Gives the first buffer of a packed message the room that the whole of it needs. Other messages get buffers of moderate size: each leaves
/// when it is full, so a slow client keeps less memory.
public final class RoomyAllocator extends ReportingAllocator {
    /// gRPC asks for up to 1 MiB, and takes less.
    private static final int BUFFER_BYTES_MAX = 128 << 10;

    /// @param pool that all connections share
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
