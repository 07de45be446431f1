package io.lattice.raft.connections;

/// How many event loops serve the clients, and as many again the other nodes.
public final class EventLoops {
    /// Read once by netty, and by gRPC for the loops that Ratis uses.
    private static final String COUNT = "io.netty.eventLoopThreads";

    private EventLoops() {}

    /// Makes it one for two processors, unless the command line says otherwise. A loop that has more connections finds more to do each
    /// time that it wakes. To be called before any is made.
    public static void fitToProcessors() {
        int loops = Math.ceilDiv(Runtime.getRuntime().availableProcessors(), 2);
        System.getProperties().putIfAbsent(COUNT, Integer.toString(loops));
    }
}
