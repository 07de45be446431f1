package io.lattice.raft.connections;

/// Sets the number of Netty event loops that serve clients: one for every two processors, unless
/// the system property `io.netty.eventLoopThreads` is set. The same number of additional loops
/// serves the other nodes.
public final class EventLoops {
    /// Read once by netty, and by gRPC for the loops that Ratis uses.
    private static final String COUNT = "io.netty.eventLoopThreads";

    private EventLoops() {}

    /// Sets the number to one event loop for every two processors, unless the command line sets it.
    /// A loop with more connections does more work per wakeup. Call this method before any event
    /// loop is created.
    public static void fitToProcessors() {
        int loops = Math.ceilDiv(Runtime.getRuntime().availableProcessors(), 2);
        System.getProperties().putIfAbsent(COUNT, Integer.toString(loops));
    }
}
