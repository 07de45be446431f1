package io.lattice.cp.client;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A call with one request, whose responses are received ahead of their reader up to a number of bytes. gRPC's blocking
/// calls fetch one response at a time, with two thread switches each, so a busy node would fall behind etcd's watch.
///
/// The event loop receives, one other thread reads, and any thread may close the stream.
public final class ResponseStream<A extends MessageLite> implements AutoCloseable {
    /// Receiving pauses while this much is unread. Each response counts [#RESPONSE_BYTES] more.
    static final int UNREAD_BYTES_MAX = 1 << 20;

    private static final int RESPONSE_BYTES = 256;

    private final ClientCall<?, A> call;

    // Guarded by this.
    private final ArrayDeque<A> unread = new ArrayDeque<>();
    private long unreadBytes;
    private @Nullable Status end;

    /// Starts the call. A bidirectional one stays open after its request.
    public <Q> ResponseStream(
            Channel channel, MethodDescriptor<Q, A> method, CallOptions options, Q request) {
        ClientCall<Q, A> started =
                channel.newCall(method, options.withExecutor(MoreExecutors.directExecutor()));
        this.call = started;
        started.start(new Receiver(), new Metadata());
        started.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) {
            started.halfClose();
        }
        started.request(1);
    }

    /// Waits until [#next] would not block, and returns false if the deadline comes first.
    public synchronized boolean awaitNext(Deadline deadline) throws InterruptedException {
        while (unread.isEmpty() && end == null) {
            if (deadline.isExpired()) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, deadline.timeRemaining(TimeUnit.NANOSECONDS));
        }
        return true;
    }

    /// Waits for the next response. Returns null after the last one of a call that has succeeded.
    public @Nullable A next() throws StatusException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        A response;
        boolean resumes;
        synchronized (this) {
            while (unread.isEmpty()) {
                if (end == null) {
                    wait();
                } else if (end.isOk()) {
                    return null;
                } else {
                    throw end.asException();
                }
            }
            boolean paused = isFull();
            response = unread.remove();
            unreadBytes -= response.getSerializedSize() + RESPONSE_BYTES;
            resumes = paused && !isFull();
        }
        if (resumes) {
            call.request(1);
        }
        return response;
    }

    private boolean isFull() {
        return unreadBytes >= UNREAD_BYTES_MAX;
    }

    /// Returns whether there is room for another response.
    private synchronized boolean add(A response) {
        unread.add(response);
        unreadBytes += response.getSerializedSize() + RESPONSE_BYTES;
        notifyAll();
        return !isFull();
    }

    private synchronized void end(Status status) {
        end = status;
        notifyAll();
    }

    @Override
    public void close() {
        call.cancel("the responses are no longer read", null);
    }

    private final class Receiver extends ClientCall.Listener<A> {
        @Override
        public void onMessage(A response) {
            if (add(response)) {
                call.request(1);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end(status);
        }
    }
}
