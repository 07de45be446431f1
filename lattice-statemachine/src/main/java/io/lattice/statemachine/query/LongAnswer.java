package io.lattice.statemachine.query;

import com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/// A response that is too large to hold in memory and is therefore produced in parts, on demand.
/// Its total size is known in advance. The parts are read from a view (a consistent snapshot of the
/// store) that must stay open until the last part. Used by one thread at a time.
public interface LongAnswer {
    /// Returns the size of the whole response in protobuf encoding.
    long bytes();

    /// Returns the next part, or null after the last one.
    ///
    /// @param bytesMax the target size of a part with key-values; a larger key-value is not split
    @Nullable AnswerPart next(long bytesMax);

    /// Starts over, so that the same parts are returned again.
    void rewind();

    /// Returns the size of a message in protobuf encoding when it is a field of another message.
    ///
    /// @param bytes the size of the message on its own
    static long bytesInside(int field, long bytes) {
        return CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt64SizeNoTag(bytes)
                + bytes;
    }
}
