package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A protobuf message that is read without its schema. It remembers which fields nobody has
/// taken, so that none is dropped unnoticed. One thread owns an instance.
final class WireMessage {
    private final SortedMap<Integer, List<Value>> fields = new TreeMap<>();

    /// One occurrence of a field.
    ///
    /// @param delimited the bytes of a string or a message, or null for a number
    record Value(long scalar, @Nullable ByteString delimited) {
        long number() throws IOException {
            if (delimited != null) {
                throw new IOException("a protobuf field holds bytes instead of a number");
            }
            return scalar;
        }

        ByteString bytes() throws IOException {
            if (delimited == null) {
                throw new IOException("a protobuf field holds a number instead of bytes");
            }
            return delimited;
        }

        boolean isZero() {
            return delimited == null ? scalar == 0 : delimited.isEmpty();
        }
    }

    /// Parses the outermost level of a message.
    ///
    /// @throws IOException if the bytes are not a message
    WireMessage(ByteString bytes) throws IOException {
        CodedInputStream in = bytes.newCodedInput();
        in.enableAliasing(true);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            Value value =
                    switch (WireFormat.getTagWireType(tag)) {
                        case WireFormat.WIRETYPE_VARINT -> new Value(in.readInt64(), null);
                        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> new Value(0, in.readBytes());
                        default -> throw new IOException("Kubernetes does not use the tag " + tag);
                    };
            fields.computeIfAbsent(WireFormat.getTagFieldNumber(tag), _ -> new ArrayList<>())
                    .add(value);
        }
    }

    /// Returns the fields that have not been taken.
    SortedMap<Integer, List<Value>> rest() {
        return fields;
    }

    /// Removes a field, and returns its occurrences.
    List<Value> take(int number) {
        return Objects.requireNonNullElse(fields.remove(number), List.of());
    }

    ByteString takeBytes(int number) throws IOException {
        return fields.containsKey(number) ? single(take(number)).bytes() : ByteString.EMPTY;
    }

    long takeNumber(int number) throws IOException {
        return fields.containsKey(number) ? single(take(number)).number() : 0;
    }

    void requireAllTaken() throws IOException {
        if (!fields.isEmpty()) {
            throw new IOException("a protobuf message has the unknown fields " + fields.keySet());
        }
    }

    static Value single(List<Value> values) throws IOException {
        if (values.size() != 1) {
            throw new IOException(
                    "a protobuf field has %d values instead of one".formatted(values.size()));
        }
        return values.getFirst();
    }
}
