package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.ClientId;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.metrics.GroupWork;
import io.lattice.raft.write.Writer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the single response or error of a unary call. It may be used from any thread, even after
/// the client has gone. The caller may be a remote client or another service of this node.
///
/// @param <T> the response type
public final class Reply<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Reply.class);

    /// Ends a call whose client has gone.
    @SuppressWarnings(
            "StaticAssignmentOfThrowable") // only its status is read, and a stack trace is slow
    public static final StatusRuntimeException ABANDONED = Status.CANCELLED.asRuntimeException();

    private final StreamObserver<T> observer;
    private final ClientId client = ClientId.current();
    private final CallTrace trace = CallTrace.current();

    public Reply(StreamObserver<T> observer) {
        this(observer, () -> LOG.trace("a client cancelled its call"));
    }

    /// Creates a reply with a cancellation handler. Without a handler, responding to a cancelled
    /// call would throw on a thread that has other calls to serve.
    ///
    /// @param cancelled runs when the client has gone
    public Reply(StreamObserver<T> observer, Runnable cancelled) {
        this.observer = observer;
        if (observer instanceof ServerCallStreamObserver<T> call) {
            call.setOnCancelHandler(cancelled);
        }
    }

    /// Returns whether the client is still waiting for the response.
    public boolean isWanted() {
        return !(observer instanceof ServerCallStreamObserver<T> call) || !call.isCancelled();
    }

    /// Returns the client whose call was being handled when this reply was created.
    public ClientId client() {
        return client;
    }

    /// Returns for whom a command of this call is proposed.
    Writer writer(GroupHandle group, long workUnits) {
        GroupWork work = group.metrics().work();
        return new Writer(
                client.number(), workUnits, this::isWanted, now -> trace.awaitConsensus(work, now));
    }

    /// Returns the trace of the call that was being handled when this reply was created.
    public CallTrace trace() {
        return trace;
    }

    /// Ends a call that is no longer [wanted][#isWanted]. It counts against the limits until then.
    public void abandon() {
        observer.onError(ABANDONED);
    }

    public void ok(T response) {
        observer.onNext(response);
        observer.onCompleted();
    }

    public void fail(Status status) {
        observer.onError(status.asRuntimeException());
    }

    public void fail(StatusRuntimeException failure) {
        observer.onError(failure);
    }

    /// Runs a part of the call, and fails the call if that part throws a runtime exception.
    public void guard(Runnable part) {
        try {
            part.run();
        } catch (RuntimeException e) {
            fail(ErrorMapper.status(e));
        }
    }

    /// Returns whether the response goes to a client, and not to another service of this node.
    public boolean isForClient() {
        return observer instanceof ServerCallStreamObserver<?>;
    }
}
