package io.lattice.it.sick;

import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A raw gRPC stream, which unlike etcd's clients does not open itself again.
final class OpenStream<Q, A> implements StreamObserver<A> {
    private final BlockingQueue<CompletableFuture<A>> responses = new LinkedBlockingQueue<>();
    final StreamObserver<Q> requests;

    OpenStream(Function<StreamObserver<A>, StreamObserver<Q>> method) {
        requests = method.apply(this);
    }

    A ask(Q request) throws InterruptedException {
        requests.onNext(request);
        return next();
    }

    A next() throws InterruptedException {
        return Objects.requireNonNull(responses.poll(1, TimeUnit.MINUTES), "no response").join();
    }

    @Override
    public void onNext(A response) {
        responses.add(CompletableFuture.completedFuture(response));
    }

    @Override
    public void onError(Throwable failure) {
        responses.add(CompletableFuture.failedFuture(failure));
    }

    @Override
    public void onCompleted() {
        onError(new IllegalStateException("the stream has ended"));
    }
}
