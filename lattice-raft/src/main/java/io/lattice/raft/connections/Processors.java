package io.lattice.raft.connections;

/// The number of processors by which a node sizes its thread pools.
///
/// A working thread holds memory that no limit on clients counts: its stack, its buffers, and the
/// response that it is building, which takes up to 8 MiB. A node therefore uses only as many
/// processors as its memory budget allows, and further work waits for a thread.
public final class Processors {
    /// A quarter of 256 MiB of budget. The launcher applies the same rule to the JVM's own threads.
    private static final long HEAP_BYTES_EACH = 64L << 20;

    private Processors() {}

    /// Returns the number of available processors, but no more than two or one for each 256 MiB of the
    /// budget, whichever is more.
    public static int usable() {
        Runtime runtime = Runtime.getRuntime();
        return (int)
                Math.min(
                        runtime.availableProcessors(),
                        Math.max(2, runtime.maxMemory() / HEAP_BYTES_EACH));
    }
}
