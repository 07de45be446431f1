package io.lattice.statemachine.query;

import io.lattice.proto.etcdserverpb.TxnResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A transaction's response that is produced in parts for streaming: a start, then the parts of
/// each operation's response in order, then an end.
final class TxnAnswer implements LongAnswer {
    private final AnswerPart.Start start;
    private final List<LongAnswer> responses;
    private boolean begun;
    private int at;

    /// Creates the response.
    ///
    /// @param head all fields except the responses of the operations
    TxnAnswer(TxnResponse head, List<LongAnswer> responses) {
        this.responses = responses;
        long bytes = head.getSerializedSize();
        for (LongAnswer response : responses) {
            // All fields of an operation's response have tags of one byte.
            bytes +=
                    LongAnswer.bytesInside(
                            TxnResponse.RESPONSES_FIELD_NUMBER,
                            LongAnswer.bytesInside(1, response.bytes()));
        }
        this.start = new AnswerPart.Start(head, bytes);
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
        while (at < responses.size()) {
            AnswerPart part = responses.get(at).next(bytesMax);
            if (part != null) {
                return part;
            }
            at++;
        }
        boolean ends = at == responses.size();
        at = responses.size() + 1;
        return ends ? new AnswerPart.End(TxnResponse.getDefaultInstance()) : null;
    }

    @Override
    public void rewind() {
        begun = false;
        at = 0;
        responses.forEach(LongAnswer::rewind);
    }
}
