package io.lattice.statemachine.query;

import com.google.protobuf.Message;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Produces the response to a Range, Put or DeleteRange request in parts, so that a large response
/// can be sent without holding all of it in memory. The parts are the leading fields, any number of
/// batches of key-values, and the trailing fields.
final class KeyValueAnswer implements LongAnswer {
    private final AnswerPart.Start start;
    private final @Nullable RangeSource keyValues;
    private final Supplier<? extends Message> rest;
    private boolean begun;
    private boolean over;

    /// Creates a response from its leading fields, key-values and trailing fields.
    ///
    /// @param rest supplies the trailing fields; called twice, to compute the size and to send them
    private KeyValueAnswer(
            Message head, @Nullable RangeSource keyValues, Supplier<? extends Message> rest) {
        this.keyValues = keyValues;
        this.rest = rest;
        this.start =
                new AnswerPart.Start(
                        head,
                        (long) head.getSerializedSize()
                                + (keyValues == null ? 0 : keyValues.bytes())
                                + rest.get().getSerializedSize());
    }

    static KeyValueAnswer ofRange(ResponseHeader header, RangeSource range) {
        return new KeyValueAnswer(
                RangeResponse.newBuilder().setHeader(header).build(),
                range,
                () ->
                        RangeResponse.newBuilder()
                                .setMore(range.more())
                                .setCount(range.count())
                                .build());
    }

    /// Returns a Put response.
    ///
    /// @param previous supplies a message that contains only the previous key-value
    static KeyValueAnswer ofPut(ResponseHeader header, Supplier<PutResponse> previous) {
        return new KeyValueAnswer(
                PutResponse.newBuilder().setHeader(header).build(), null, previous);
    }

    /// Returns a DeleteRange response.
    ///
    /// @param previous the deleted key-values, or null if the client did not request them
    static KeyValueAnswer ofDeletion(
            ResponseHeader header, long deleted, @Nullable RangeSource previous) {
        return new KeyValueAnswer(
                DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(deleted).build(),
                previous,
                DeleteRangeResponse::getDefaultInstance);
    }

    @Override
    public long bytes() {
        return start.bytes();
    }

    @Override
    public @Nullable AnswerPart next(long bytesMax) {
        if (!begun) {
            begun = true;
            return start;
        }
        if (keyValues != null && keyValues.hasNext()) {
            return new AnswerPart.KeyValues(
                    keyValues.next(bytesMax), start.head() instanceof DeleteRangeResponse);
        }
        boolean ends = !over;
        over = true;
        return ends ? new AnswerPart.End(rest.get()) : null;
    }

    @Override
    public void rewind() {
        begun = false;
        over = false;
        if (keyValues != null) {
            keyValues.rewind();
        }
    }
}
