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

/// Sends the single response of a unary call when that response is too large to hold in memory. It
/// announces the message's total length first, and then writes the message part by part as the
/// client reads it.
///
/// The length of a response in JSON is found by printing all parts once without sending them. Some
/// clients would otherwise take the first HTTP chunk for the whole response, as etcd sends only one.
final class ChunkedUnaryRead extends ChunkedRead {
    private final ServerCallStreamObserver<?> call;
    private final BiFunction<QueryExecutor, BooleanSupplier, LongAnswer> question;
    private @Nullable LongAnswer answer;
    private @Nullable PartWriter writer;

    /// The target of a response in JSON while its bytes are being counted, otherwise null.
    private LongMessage.@Nullable JsonTarget counting;

    private long jsonBytes;

    /// Creates the read.
    ///
    /// @param question runs the query once memory is granted; its second argument reports whether
    ///     the response is no longer wanted
    /// @param sortBytes the heap that the response may use for sorting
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
        writer = message.writer(ProtobufParts::new, this::countJson);
    }

    private PartWriter countJson(LongMessage.JsonTarget target) {
        counting = target;
        // The text has only ASCII characters, because keys and values are in Base64.
        return new JsonParts(text -> jsonBytes += text.length());
    }

    /// Passes the message to gRPC. The cast is safe because the method's marshaller accepts both
    /// ordinary and long messages.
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
            return true;
        }
        LongMessage.JsonTarget target = counting;
        if (target == null) {
            return false;
        }
        counting = null;
        target.begin(jsonBytes);
        writer = new JsonParts(target::write);
        answer.rewind();
        return true;
    }
}
