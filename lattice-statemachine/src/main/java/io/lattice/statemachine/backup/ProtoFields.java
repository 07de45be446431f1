package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.Set;

/// The fields of one of etcd's internal protobuf messages, for which `proto/` has no definition.
record ProtoFields(UnknownFieldSet fields) {
    static ProtoFields parse(ByteString message) throws InvalidProtocolBufferException {
        return new ProtoFields(UnknownFieldSet.parseFrom(message));
    }

    /// Returns the numbers of the fields that are present.
    Set<Integer> present() {
        return fields.asMap().keySet();
    }

    /// Returns an integer field, or 0 if it is absent.
    long number(int field) {
        List<Long> values = fields.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }

    /// Returns a field of bytes, which are empty if it is absent.
    ByteString bytes(int field) {
        List<ByteString> values = fields.getField(field).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }
}
