package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/// Collects the messages and the end of a call.
public final class Responses<T> implements StreamObserver<T> {
    private final BlockingQueue<T> messages = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private final Consumer<T> listener;

    public Responses() {
        this(_ -> {});
    }

    Responses(Consumer<T> listener) {
        this.listener = listener;
    }

    /// Waits for the next message.
    public T next() throws InterruptedException {
        return messages.take();
    }

    /// Returns how many messages [#next] has not returned yet.
    public int unread() {
        return messages.size();
    }

    /// Waits for the end of the call.
    public Status end() throws InterruptedException, ExecutionException {
        return end.get();
    }

    public boolean hasEnded() {
        return end.isDone();
    }

    @Override
    public void onNext(T message) {
        listener.accept(message);
        messages.add(message);
    }

    @Override
    public void onError(Throwable failure) {
        end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
        end.complete(Status.OK);
    }
}
