package io.lattice.gateway.kv;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.statemachine.mvcc.ReadView;
import org.jspecify.annotations.Nullable;

/// One call that reads. A single key that is in memory is answered on the thread that is there, all else on the scan threads: at
/// once if it is small, or else while the client takes it.
///
/// @param <A> response
final class Read<A extends MessageLite> {
    /// Heap that an answer may take which is made at once.
    private static final long AT_ONCE_BYTES_MAX = 1 << 20;

    /// Smaller answers claim no memory: a connection has no more of them than calls.
    private static final int UNCLAIMED_BYTES_MAX = 16 << 10;

    private final ServerCallStreamObserver<A> call;
    private final ChunkedRead.ReadContext context;
    private final ReadRequest<A> question;
    private final StreamControl stream;
    private final PacedCall paced;
    private volatile ResponseMemory.@Nullable Claim claim;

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

    /// Reads, if this node has applied what the read has to see.
    void start() {
        try {
            if (!question.isSingleKey() || !answerFromMemory()) {
                context.lane().execute(this::read);
            }
        } catch (RuntimeException e) {
            fail(ErrorMapper.status(e).asRuntimeException());
        }
    }

    void fail(StatusRuntimeException failure) {
        call.onError(failure);
    }

    private boolean answerFromMemory() {
        A answer;
        try (ReadView view = context.group().store().view()) {
            answer = question.inMemory(context.query(view), context.keyspace());
        }
        return answer != null && reply(answer);
    }

    private void read() {
        if (paced.isClosed()) {
            return;
        }
        try {
            A answer;
            try (ReadView view = context.group().store().view()) {
                answer =
                        question.atOnce(context.query(view), context.keyspace(), AT_ONCE_BYTES_MAX);
            }
            if (answer == null || !reply(answer)) {
                paced.begin(question.inParts(call, context, stream));
            }
        } catch (RuntimeException e) {
            fail(ErrorMapper.status(e).asRuntimeException());
        }
    }

    /// Answers, unless there is no memory for it.
    private boolean reply(A answer) {
        int bytes = answer.getSerializedSize();
        if (bytes > UNCLAIMED_BYTES_MAX) {
            ResponseMemory.Claim mine =
                    context.reads()
                            .memory()
                            .of(context.keyspace())
                            .tryClaim(bytes, () -> stream.reset(false));
            if (mine == null) {
                return false;
            }
            claim = mine;
            if (paced.isClosed()) {
                mine.release();
            }
        }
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
