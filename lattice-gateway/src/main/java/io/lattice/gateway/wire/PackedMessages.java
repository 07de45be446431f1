package io.lattice.gateway.wire;

import io.grpc.Attributes;
import io.netty.util.concurrent.FastThreadLocal;

/// Sends several gRPC messages in a single write, so that the per-message overhead (a write
/// command, a buffer, a promise and a flow-control entry) is paid only once. The client receives
/// ordinary separate messages.
///
/// gRPC writes a message's length prefix and then copies whatever the message's stream drains. A
/// packed message reports only the length of its first message, and then drains the others after
/// it, each with its own prefix. gRPC allocates a buffer for the reported length and accepts no
/// more than fits. This class therefore records the full size in a thread-local, and
/// [RoomyAllocator] enlarges the buffer during the same send.
///
/// Packing works only on calls that have the [#POSSIBLE] attribute. `WatchServiceTest` and
/// `PackedMessagesTest` fail if another version of grpc-java behaves differently.
public final class PackedMessages {
    /// A call attribute that is true if the call's connection supports packed messages.
    public static final Attributes.Key<Boolean> POSSIBLE =
            Attributes.Key.create("lattice-packed-messages");

    /// The size of the prefix of each gRPC message: a compression flag and the length.
    public static final int FRAME_HEADER_BYTES = 5;

    private static final FastThreadLocal<PackedMessages> OF_THREAD =
            new FastThreadLocal<>() {
                @Override
                protected PackedMessages initialValue() {
                    return new PackedMessages();
                }
            };

    private int room;
    private int furtherMessages;
    private int furtherBytes;

    private PackedMessages() {}

    /// Runs `send`, which sends one packed message.
    ///
    /// @param firstBytes the size of the first message, without its prefix
    /// @param furtherMessages the number of messages after the first
    /// @param furtherBytes the total size of those messages, including their prefixes
    public static void send(int firstBytes, int furtherMessages, int furtherBytes, Runnable send) {
        PackedMessages packed = OF_THREAD.get();
        packed.room = FRAME_HEADER_BYTES + firstBytes + furtherBytes;
        packed.furtherMessages = furtherMessages;
        packed.furtherBytes = furtherBytes;
        try {
            send.run();
        } finally {
            packed.room = 0;
            packed.furtherMessages = 0;
            packed.furtherBytes = 0;
        }
    }

    /// Returns the number of messages packed after the one that this thread is sending.
    public static int furtherMessages() {
        return OF_THREAD.get().furtherMessages;
    }

    /// Returns the number of bytes packed after the message that this thread is sending.
    public static int furtherBytes() {
        return OF_THREAD.get().furtherBytes;
    }

    /// Returns and clears the capacity required of this thread's next buffer. Zero means that the
    /// requested capacity is enough.
    static int takeRoom() {
        PackedMessages packed = OF_THREAD.get();
        int room = packed.room;
        packed.room = 0;
        return room;
    }
}
