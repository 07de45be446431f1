package io.lattice.server.node;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.ThreadFactory;

/// Creates threads that Linux schedules after the node's other threads. Java's own priorities have no
/// effect there. Such a thread still gets a fifth as much processor time as a busy normal one.
final class LowPriority {
    private static final int NICE_INCREMENT = 7;

    private LowPriority() {}

    /// Returns a factory whose threads lower their own priority when they start.
    static ThreadFactory of(ThreadFactory threads) {
        return task ->
                threads.newThread(() -> {
                    lower();
                    task.run();
                });
    }

    /// Calls `nice`, which on Linux affects only the calling thread. Any thread may lower its priority.
    @SuppressWarnings("restricted") // the launcher enables native access
    private static void lower() {
        Linker linker = Linker.nativeLinker();
        MethodHandle nice =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("nice"),
                        FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
        try {
            var _ = (int) nice.invokeExact(NICE_INCREMENT);
        } catch (Throwable e) {
            throw new IllegalStateException("internal error: a native call has thrown", e);
        }
    }
}
