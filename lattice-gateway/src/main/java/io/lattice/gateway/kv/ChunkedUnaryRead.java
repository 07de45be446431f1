package io.lattice.gateway.kv;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.statemachine.query.AnswerPart;
import io.lattice.statemachine.query.LongAnswer;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.query.ResponseTooLargeException;
import java.io.IOException;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The one answer of a call, too large to be held: announced with its length, and written part by part.
final class ChunkedUnaryRead extends ChunkedRead {
    private final ServerCallStreamObserver<?> call;
    private final BiFunction<QueryExecutor, BooleanSupplier, LongAnswer> question;
    private @Nullable LongAnswer answer;
    private @Nullable PartWriter writer;

    /// @param question asked once there is memory for the answer, and told when it isn't wanted any more
    /// @param sortBytes heap that the answer may take for sorting
    ChunkedUnaryRead(
            ServerCallStreamObserver<?> call,
            ReadContext context,
            BiFunction<QueryExecutor, BooleanSupplier, LongAnswer> question,
            StreamControl stream,
            long sortBytes) {
        super(call, context, stream, sortBytes);
        this.call = call;
        this.question = question;
    }

    @Override
    void open(QueryExecutor query) {
        LongAnswer made = question.apply(query, this::isStopped);
        if (made.bytes() > LongMessage.BYTES_MAX) {
            throw ResponseTooLargeException.forMessage(made.bytes(), LongMessage.BYTES_MAX);
        }
        LongMessage message = new LongMessage((int) made.bytes());
        give(message);
        answer = made;
        writer = message.writer(ProtobufParts::new, JsonParts::new);
    }

    /// The method's marshaller takes both kinds of message.
    @SuppressWarnings("unchecked")
    private void give(LongMessage message) {
        ((StreamObserver<Object>) (StreamObserver<?>) call).onNext(message);
    }

    @Override
    boolean sendNext() throws IOException {
        if (answer == null || writer == null) {
            throw new IllegalStateException("sending before reading");
        }
        AnswerPart part = answer.next(PART_BYTES);
        if (part != null) {
            writer.write(part);
        }
        return part != null;
    }
}
