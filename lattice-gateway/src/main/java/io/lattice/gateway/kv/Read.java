package io.lattice.gateway.kv;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.statemachine.metrics.Timings;
import io.lattice.statemachine.mvcc.ReadView;
import org.jspecify.annotations.Nullable;

/// Serves one read call and chooses how to produce its response. A single key that is in memory is
/// read on the current thread. All other reads run on the scan threads, the pool for reads that may
/// take long. There, a response of up to about 1 MiB is built in one piece. A larger response, or
/// one for which the tenant's budget for unread responses has no room, is built incrementally as
/// the client reads it ([ChunkedRead]).
///
/// @param <A> the response type
final class Read<A extends MessageLite> {
    /// Limit on the heap used by a response that is built in one piece.
    private static final long AT_ONCE_BYTES_MAX = 1 << 20;

    /// Responses up to this size claim no memory, because the limit on calls bounds their number.
    private static final int UNCLAIMED_BYTES_MAX = 16 << 10;

    private final ServerCallStreamObserver<A> call;
    private final ChunkedRead.ReadContext context;
    private final ReadRequest<A> question;
    private final StreamControl stream;
    private final PacedCall paced;
    private volatile ResponseMemory.@Nullable Claim claim;

    /// The time spent on the store so far. The attempts to read run one after another.
    private long storeNanos;

    Read(
            ServerCallStreamObserver<A> call,
            ChunkedRead.ReadContext context,
            ReadRequest<A> question,
            StreamControl stream) {
        this.call = call;
        this.context = context;
        this.question = question;
        this.stream = stream;
        this.paced = new PacedCall(call, this::release);
    }

    /// Starts the read. Call it once this node has applied everything that the read must see.
    void start() {
        if (paced.isClosed()) {
            fail(Reply.ABANDONED);
            return;
        }
        try {
            if (!question.isSingleKey() || !answerFromMemory()) {
                context.trace().continueIn(Stage.QUEUE);
                context.lane().execute(this::read);
            }
        } catch (RuntimeException e) {
            record(false, 0);
            fail(ErrorMapper.status(e).asRuntimeException());
        }
    }

    void fail(StatusRuntimeException failure) {
        call.onError(failure);
    }

    private boolean answerFromMemory() {
        A answer = attempt(true);
        return answer != null && reply(answer);
    }

    private void read() {
        if (paced.isClosed()) {
            fail(Reply.ABANDONED);
            return;
        }
        try {
            A answer = attempt(false);
            if (answer == null || !reply(answer)) {
                ChunkedRead read = question.inParts(call, context, stream);
                read.onEnd(this::record);
                paced.begin(read);
            }
        } catch (RuntimeException e) {
            record(false, 0);
            fail(ErrorMapper.status(e).asRuntimeException());
        }
    }

    /// Returns the whole response, or null if it needs a slower way.
    private @Nullable A attempt(boolean fromMemory) {
        long began = System.nanoTime();
        context.trace().enter(Stage.EXECUTING, began);
        try (ReadView view = context.group().store().view()) {
            return fromMemory
                    ? question.inMemory(context.query(view), context.keyspace())
                    : question.atOnce(context.query(view), context.keyspace(), AT_ONCE_BYTES_MAX);
        } finally {
            storeNanos += System.nanoTime() - began;
        }
    }

    /// Records the duration of a range. As in etcd, transactions are left out.
    private void record(boolean success, long furtherNanos) {
        if (!(question instanceof ReadRequest.OfTxn)) {
            Timings.RANGES.of(success).record(storeNanos + furtherNanos);
        }
    }

    /// Sends the response. Returns false, without sending, if there is no memory for it.
    private boolean reply(A answer) {
        int bytes = answer.getSerializedSize();
        if (bytes > UNCLAIMED_BYTES_MAX) {
            ResponseMemory.Claim mine = context.memory().tryClaim(bytes, () -> stream.reset(false));
            if (mine == null) {
                return false;
            }
            claim = mine;
            if (paced.isClosed()) {
                mine.release();
            }
        }
        record(true, 0);
        call.onNext(answer);
        call.onCompleted();
        return true;
    }

    private void release() {
        ResponseMemory.Claim held = claim;
        if (held != null) {
            held.release();
        }
    }
}
