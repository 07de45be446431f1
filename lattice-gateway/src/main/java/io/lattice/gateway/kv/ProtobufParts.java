package io.lattice.gateway.kv;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.query.AnswerPart;
import io.lattice.statemachine.query.LongAnswer;
import java.io.IOException;
import java.io.OutputStream;

/// Writes a large response in protobuf encoding, one part at a time. An encoded protobuf message is
/// the concatenation of its fields, so each part is written as a message that has only some of the
/// fields.
final class ProtobufParts implements PartWriter {
    private final OutputStream target;

    /// Whether the next response to start is that of an operation within a transaction.
    private boolean inside;

    ProtobufParts(OutputStream target) {
        this.target = target;
    }

    @Override
    public void write(AnswerPart part) throws IOException {
        switch (part) {
            case AnswerPart.Start start -> {
                if (inside) {
                    writeOperation(start);
                }
                inside = true;
                start.head().writeTo(target);
            }
            case AnswerPart.KeyValues(var keyValues, var deleted) ->
                    (deleted
                                    ? DeleteRangeResponse.newBuilder()
                                            .addAllPrevKvs(keyValues)
                                            .build()
                                    : RangeResponse.newBuilder().addAllKvs(keyValues).build())
                            .writeTo(target);
            case AnswerPart.End(var rest) -> rest.writeTo(target);
        }
    }

    /// Writes the tags and lengths that precede an operation's response within a transaction's.
    private void writeOperation(AnswerPart.Start start) throws IOException {
        CodedOutputStream out = CodedOutputStream.newInstance(target);
        out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt64NoTag(LongAnswer.bytesInside(start.field(), start.bytes()));
        out.writeTag(start.field(), WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt64NoTag(start.bytes());
        out.flush();
    }
}
