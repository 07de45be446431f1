package io.lattice.server.node;

import com.google.common.base.Throwables;
import io.lattice.gateway.audit.Sentences;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.OutputQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Ends the process at once after an error that a node must not survive.
public final class ProcessHalt {
    /// The messages keep the node's logger, which operators may have named in their filters.
    private static final Logger LOG = LoggerFactory.getLogger(LatticeNode.class);

    /// The exit status of a process that halted because continuing could lose data or make replicas
    /// diverge.
    private static final int FATAL_EXIT_STATUS = 70;

    private static final long HALT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private ProcessHalt() {}

    /// Makes an uncaught `OutOfMemoryError` on any thread end the process. The Java runtime does
    /// that by itself only when the heap is exhausted.
    public static void whenMemoryRunsOut() {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            if (e instanceof OutOfMemoryError) {
                halt(
                        "memory has run out. Start the node again. If this repeats, check the limits on memory and threads of its machine or container, and limits.memory_bytes.",
                        e);
            } else {
                LOG.error(
                        "uncaught in {}: an unexpected error has ended this thread. Report a bug with this log. Restart the node if it no longer works properly.",
                        thread.getName(),
                        e);
            }
        });
    }

    /// Halts the process because a task that the node cannot do without has failed.
    static void taskFailed(String task, Throwable cause) {
        halt(
                "%s failed. Start the node again. If this repeats, check its disk, and report a bug with this log if the disk is healthy."
                        .formatted(task),
                cause);
    }

    /// Halts the process immediately, because continuing could lose acknowledged writes or make
    /// replicas diverge.
    static void halt(String what, Throwable cause) {
        halt(what, cause, null);
    }

    /// Halts the process. With the node's directories, the message also gives the reason and the disks
    /// to check.
    static void halt(String what, Throwable cause, LatticeConfig.@Nullable Paths paths) {
        try {
            // Logging may load classes from a disk that hangs, and must not keep the process alive.
            Thread.ofPlatform()
                    .daemon()
                    .name("lattice-halt")
                    .start(() -> {
                        LockSupport.parkNanos(HALT_NANOS);
                        Runtime.getRuntime().halt(FATAL_EXIT_STATUS);
                    });
            LOG.error(
                    "ending the process: {}",
                    paths == null ? what : explain(what, cause, paths),
                    cause);
            OutputQueue.flushAll();
        } finally {
            Runtime.getRuntime().halt(FATAL_EXIT_STATUS);
        }
    }

    private static String explain(String what, Throwable cause, LatticeConfig.Paths paths) {
        String reason = Throwables.getRootCause(cause).getMessage();
        String text =
                reason == null || what.contains(reason)
                        ? what
                        : Sentences.withOneInternalError(what + ": " + reason);
        return "%s%s. Start the node again, after fixing any cause outside Lattice that is named here. If none is named, report a bug with this log."
                .formatted(text, FileFailures.advice(text, paths.dataDir(), paths.walDir()));
    }
}
