package io.lattice.raft.connections;

/// Sets the number of Netty event loops that serve clients: one for every two processors, unless
/// the system property `io.netty.eventLoopThreads` is set. The same number of additional loops
/// serves the other nodes.
public final class EventLoops {
    /// Read once by netty, and by gRPC for the loops that Ratis uses.
    private static final String COUNT = "io.netty.eventLoopThreads";

    private EventLoops() {}

    /// Sets the number to one event loop for every two [usable][Processors#usable] processors, unless
    /// the command line sets it. A loop with more connections does more work per wakeup. netty's buffer
    /// pools and the carriers of virtual threads follow the same processors. Call this method before
    /// any of them is created.
    public static void fitToProcessors() {
        int processors = Processors.usable();
        setDefault(COUNT, Math.ceilDiv(processors, 2));
        setDefault("io.netty.availableProcessors", processors);
        setDefault("jdk.virtualThreadScheduler.parallelism", processors);
    }

    private static void setDefault(String property, int value) {
        System.getProperties().putIfAbsent(property, Integer.toString(value));
    }
}
