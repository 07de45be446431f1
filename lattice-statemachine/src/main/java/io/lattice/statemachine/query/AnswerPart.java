package io.lattice.statemachine.query;

import com.google.protobuf.Message;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseOp;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.List;

/// One part of a [LongAnswer], a large response that is streamed, independent of the wire format.
///
/// A response consists of a start, any number of key-value parts, and an end. A transaction's
/// response has nested responses in place of the key-value parts.
public sealed interface AnswerPart {
    /// Marks the start of a response.
    ///
    /// @param head a message with the fields that precede the key-values and nested responses
    /// @param bytes the size of the whole response in protobuf encoding
    record Start(Message head, long bytes) implements AnswerPart {
        /// Returns the number of the [ResponseOp] field that holds this response when it is nested
        /// in a transaction's response.
        public int field() {
            return switch (head) {
                case RangeResponse _ -> ResponseOp.RESPONSE_RANGE_FIELD_NUMBER;
                case PutResponse _ -> ResponseOp.RESPONSE_PUT_FIELD_NUMBER;
                case DeleteRangeResponse _ -> ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER;
                case TxnResponse _ -> ResponseOp.RESPONSE_TXN_FIELD_NUMBER;
                default ->
                        throw new IllegalArgumentException(
                                "unexpected kind of response in a transaction: " + head.getClass());
            };
        }
    }

    /// Carries the next key-values of the response, at least one.
    ///
    /// @param deleted whether these are the previous key-values of a DeleteRange response
    record KeyValues(List<KeyValue> keyValues, boolean deleted) implements AnswerPart {}

    /// Marks the end of the innermost open response.
    ///
    /// @param rest a message with the fields that follow the key-values and nested responses
    record End(Message rest) implements AnswerPart {}
}
