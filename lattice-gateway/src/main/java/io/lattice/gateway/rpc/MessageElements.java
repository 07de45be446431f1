package io.lattice.gateway.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/// Counts the nested messages and list elements of an encoded message, without building them, so
/// that [CheckedRequests] can refuse a request with too many before parsing it. An element can take
/// two bytes on the wire and thirty times as much on the heap.
final class MessageElements {
    private MessageElements() {}

    /// Returns the number of nested messages and list elements in an encoded message.
    ///
    /// @param depthMax the maximum nesting depth of messages
    /// @throws IOException if the bytes are not a valid message
    static int count(byte[] encoded, Descriptor type, int depthMax) throws IOException {
        return count(CodedInputStream.newInstance(encoded), type, depthMax);
    }

    private static int count(CodedInputStream in, Descriptor type, int depthLeft)
            throws IOException {
        if (depthLeft < 0) {
            throw new InvalidProtocolBufferException("messages are nested too deeply");
        }
        int elements = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean delimited =
                    WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            if (field != null && delimited && field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outer = in.pushLimit(in.readRawVarint32());
                elements += 1 + count(in, field.getMessageType(), depthLeft - 1);
                in.popLimit(outer);
            } else if (field != null && delimited && field.isPackable()) {
                int bytes = in.readRawVarint32();
                in.skipRawBytes(bytes);
                elements += bytes;
            } else {
                elements += field != null && field.isRepeated() ? 1 : 0;
                if (!in.skipField(tag)) {
                    throw new InvalidProtocolBufferException(
                            "a protobuf end-group tag has no matching start-group tag");
                }
            }
        }
        return elements;
    }
}
