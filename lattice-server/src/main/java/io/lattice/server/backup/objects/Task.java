package io.lattice.server.backup.objects;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Blocking work that runs on a virtual thread of its own. Cancelling it closes the socket that it
/// waits for.
public final class Task<T> {

    private static final int PARALLEL_MAX = 32;

    private final FutureTask<T> result;

    private Task(Callable<T> work) {
        this.result = new FutureTask<>(work);
    }

    /// The work for one of many items.
    @FunctionalInterface
    public interface Work<I, T> {
        T on(I item) throws IOException;
    }

    /// Starts some work.
    public static <T> Task<T> start(Callable<T> work) {
        return start(work, () -> {});
    }

    /// Starts some work.
    ///
    /// @param atEnd runs afterwards, also if the work was cancelled before it began
    static <T> Task<T> start(Callable<T> work, Runnable atEnd) {
        Task<T> task = new Task<>(work);
        Thread.ofVirtual()
                .name("lattice-transfer")
                .start(() -> {
                    task.result.run();
                    atEnd.run();
                });
        return task;
    }

    /// Works on up to 32 items at a time, and returns the results in the items' order. The first
    /// failure in that order cancels the rest.
    public static <I, T> List<T> map(List<I> items, Work<I, T> work) throws IOException {
        List<T> results = new ArrayList<>();
        Queue<Task<T>> running = new ArrayDeque<>();
        try {
            for (I item : items) {
                if (running.size() == PARALLEL_MAX) {
                    results.add(running.remove().await());
                }
                running.add(start(() -> work.on(item)));
            }
            while (!running.isEmpty()) {
                results.add(running.remove().await());
            }
            return results;
        } finally {
            running.forEach(Task::cancel);
        }
    }

    /// Returns the result, or throws what the work has thrown. An interrupt cancels the work.
    public T await() throws IOException {
        try {
            return result.get();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            Throwables.throwIfInstanceOf(cause, IOException.class);
            Throwables.throwIfUnchecked(cause);
            throw new IOException(cause.toString(), e);
        } catch (InterruptedException e) {
            cancel();
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("a transfer was interrupted");
        }
    }

    boolean isDone() {
        return result.isDone();
    }

    /// Interrupts the work, and does not wait for its end.
    public void cancel() {
        result.cancel(true);
    }
}
