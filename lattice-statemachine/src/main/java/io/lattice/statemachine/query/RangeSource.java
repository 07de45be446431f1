package io.lattice.statemachine.query;

import com.google.protobuf.CodedOutputStream;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.txn.RangeReader;
import java.util.List;

/// The key-values of one range, made as they are asked for, from data that stands still. How many there are and what they take
/// was found out before by a pass over the range. Gives what [RangeReader#read] would. Used by one thread at a time.
interface RangeSource {
    /// Keys in the range, whatever limit and filters are.
    long count();

    /// Whether the limit cuts some off.
    boolean more();

    /// What all key-values take in a RangeResponse, in protobuf's encoding.
    long bytes();

    /// Whether there are further ones.
    boolean hasNext();

    /// The next ones: as many as take `bytesMax`, at least one.
    List<KeyValue> next(long bytesMax);

    /// Looks the range over.
    ///
    /// @param sortBytesMax heap that a sort may take
    /// @throws ResponseTooLargeException if sorting with that takes too many passes
    static RangeSource of(KeyReader reader, RangeRequest request, long sortBytesMax) {
        if (request.getCountOnly()) {
            return new CountOnly(RangeReader.count(reader, request));
        }
        return RangeReader.isSorted(request)
                ? new SortedRange(reader, request, sortBytesMax)
                : new StoredRange(reader, request);
    }

    /// What a key-value takes in a RangeResponse.
    static int bytesOf(KeyValue keyValue) {
        return CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, keyValue);
    }

    /// How many key-values may be answered.
    static long limitOf(RangeRequest request) {
        return request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    }

    /// No key-values, only their number.
    record CountOnly(long count) implements RangeSource {
        @Override
        public boolean more() {
            return false;
        }

        @Override
        public long bytes() {
            return 0;
        }

        @Override
        public boolean hasNext() {
            return false;
        }

        @Override
        public List<KeyValue> next(long bytesMax) {
            throw new IllegalStateException("a count has no key-values");
        }
    }
}
