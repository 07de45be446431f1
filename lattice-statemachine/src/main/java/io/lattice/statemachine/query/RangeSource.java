package io.lattice.statemachine.query;

import com.google.protobuf.CodedOutputStream;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.txn.RangeReader;
import java.util.List;

/// Produces the key-values of one Range request in batches, on demand, from an unchanging snapshot.
/// A large response can thus be streamed without being held in memory. Their number and total size
/// are computed in advance by a scan of the range. The results are the same as those of
/// [RangeReader#read]. Used by one thread at a time.
interface RangeSource {
    /// Returns the number of keys in the range, regardless of the request's limit and filters.
    long count();

    /// Returns whether the request's limit excludes some key-values.
    boolean more();

    /// Returns the protobuf-encoded size of all key-values in a RangeResponse.
    long bytes();

    /// Returns whether key-values remain.
    boolean hasNext();

    /// Returns the next key-values: enough to reach `bytesMax` if that many remain, and at least
    /// one.
    List<KeyValue> next(long bytesMax);

    /// Starts over with the first key-value.
    void rewind();

    /// Scans the range to measure it, and returns a source of its key-values.
    ///
    /// @param sortBytesMax the heap that a sort may use
    /// @throws ResponseTooLargeException if sorting within that limit takes too many passes
    static RangeSource of(KeyReader reader, RangeRequest request, long sortBytesMax) {
        if (request.getCountOnly()) {
            return new CountOnly(RangeReader.count(reader, request));
        }
        return RangeReader.isSorted(request)
                ? new SortedRange(reader, request, sortBytesMax)
                : new StoredRange(reader, request);
    }

    /// Returns the encoded size of a key-value in a RangeResponse.
    static int bytesOf(KeyValue keyValue) {
        return CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, keyValue);
    }

    /// Returns the same for a record that [RangeReader#scan] has found, without reading its value.
    static int bytesOf(byte[] key, byte[] record, RangeRequest request) {
        int bytes =
                RangeReader.keyValue(key, RecordCodec.headerOf(record), request)
                        .getSerializedSize();
        int valueBytes = request.getKeysOnly() ? 0 : RecordCodec.valueBytes(record);
        if (valueBytes > 0) {
            bytes += fieldBytes(KeyValue.VALUE_FIELD_NUMBER, valueBytes);
        }
        return fieldBytes(RangeResponse.KVS_FIELD_NUMBER, bytes);
    }

    private static int fieldBytes(int field, int contentBytes) {
        return CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(contentBytes)
                + contentBytes;
    }

    /// Returns the maximum number of key-values in the response.
    static long limitOf(RangeRequest request) {
        return request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    }

    /// The source for a `count_only` request, which has a count but no key-values.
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

        @Override
        public void rewind() {
            // A count has no position.
        }
    }
}
