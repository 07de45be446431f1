package io.lattice.server.node;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Closes what a start has opened, in reverse order, unless the start has succeeded. Confined to the
/// thread that starts the node.
final class Rollback implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Rollback.class);

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    /// Registers a part and returns it.
    <P extends AutoCloseable> P add(P part) {
        opened.push(part);
        return part;
    }

    /// Registers the action that undoes a step.
    void undoBy(Runnable action) {
        opened.push(action::run);
    }

    /// Leaves all parts open, because the start has succeeded.
    void cancel() {
        opened.clear();
    }

    /// Closes every part, even if one fails or the thread has been interrupted. Failures are only
    /// logged, because the caller reports why the start has failed.
    @Override
    public void close() {
        boolean interrupted = false;
        while (!opened.isEmpty()) {
            interrupted |= Thread.interrupted();
            try {
                opened.pop().close();
            } catch (Exception e) {
                LOG.warn(
                        "cannot close a component of the node after the failed start. This needs no action of its own: fix the error that made the start fail.",
                        e);
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
