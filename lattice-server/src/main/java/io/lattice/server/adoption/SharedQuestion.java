package io.lattice.server.adoption;

import io.lattice.gateway.groups.Blocking;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Lets concurrent callers share the answers to one question, like the rounds of a read index. One round runs at a
/// time, on a virtual thread. Thread-safe.
final class SharedQuestion<T> {
    private final Blocking.Work<T> question;

    // Guarded by this.
    private @Nullable CompletableFuture<T> next;
    private boolean running;

    SharedQuestion(Blocking.Work<T> question) {
        this.question = question;
    }

    /// Returns the answer of a round that has not begun yet.
    synchronized Future<T> ask() {
        if (next == null) {
            next = new CompletableFuture<>();
        }
        if (!running) {
            running = true;
            Thread.ofVirtual().name("lattice-adopt-ask").start(this::run);
        }
        return next;
    }

    private void run() {
        for (CompletableFuture<T> round = take(); round != null; round = take()) {
            try {
                round.complete(question.run());
            } catch (InterruptedException | RuntimeException e) {
                round.completeExceptionally(e);
            }
        }
    }

    private synchronized @Nullable CompletableFuture<T> take() {
        CompletableFuture<T> round = next;
        next = null;
        running = round != null;
        return round;
    }
}
