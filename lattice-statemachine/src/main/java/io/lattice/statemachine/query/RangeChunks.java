package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.txn.RangeReader;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/// Iterates over the response chunks of one RangeStream call.
///
/// The first chunk holds at most 10 keys. As in etcd, the number of keys doubles after a chunk
/// smaller than half the target size, and halves after one larger than twice the target size. All
/// chunks are read from one snapshot of the store, so they have the same revision.
///
/// A request with a sort target but sort order NONE passes etcd's validation, and etcd then sorts
/// within each chunk. This class does the same if the response is a single chunk. For a longer
/// response, etcd loses its position and may never finish, so this class returns keys in key order.
final class RangeChunks implements Iterator<RangeResponse> {
    private static final long FIRST_CHUNK_KEYS = 10;

    /// Limit on the size of a chunk, as a multiple of the target size. It is needed because large
    /// key-values may follow small ones.
    private static final int HELD_FACTOR = 4;

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final KeyReader reader;
    private final long totalLimit;
    private final int chunkBytes;
    private final ResponseHeader header;
    private @Nullable RangeRequest next;
    private long sent;

    /// Creates the iterator.
    ///
    /// @param header the header of the last chunk
    RangeChunks(KeyReader reader, RangeRequest request, int chunkBytes, ResponseHeader header) {
        this.header = header;
        this.reader = reader;
        this.chunkBytes = chunkBytes;
        this.totalLimit = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();
        this.next = request.toBuilder().setLimit(Math.min(FIRST_CHUNK_KEYS, totalLimit)).build();
    }

    @Override
    public boolean hasNext() {
        return next != null;
    }

    @Override
    public RangeResponse next() {
        RangeRequest request = next;
        if (request == null) {
            throw new NoSuchElementException("the last chunk was taken");
        }
        if (request.getCountOnly()) {
            next = null;
            return RangeReader.read(reader, request, header);
        }
        RangeResponse chunk = RangeReader.readUncounted(reader, request, header, heldBytesMax());
        if (chunk == null) {
            // These key-values are larger than the earlier ones. Retry with half as many.
            next = request.toBuilder().setLimit(request.getLimit() / 2).build();
            return next();
        }
        sent += chunk.getKvsCount();
        if (!chunk.getMore() || sent == totalLimit) {
            next = null;
            return last(request, chunk);
        }
        if (request.getSortTarget() != SortTarget.KEY) {
            next = request.toBuilder().clearSortTarget().build();
            sent -= chunk.getKvsCount();
            return next();
        }
        long keys = adjust(request.getLimit(), chunk.getSerializedSize());
        next =
                request.toBuilder()
                        .setKey(behindLast(chunk))
                        .setLimit(Math.min(keys, totalLimit - sent))
                        .build();
        return chunk.toBuilder().clearHeader().clearMore().clearCount().build();
    }

    /// Returns the memory limit for the next chunk. A chunk of a single key has no limit.
    private long heldBytesMax() {
        return next != null && next.getLimit() > 1
                ? (long) HELD_FACTOR * Math.max(chunkBytes, 1 << 10)
                : Long.MAX_VALUE;
    }

    private RangeResponse last(RangeRequest request, RangeResponse chunk) {
        long count = sent;
        if (chunk.getMore()) {
            count +=
                    RangeReader.count(
                            reader, request.toBuilder().setKey(behindLast(chunk)).build());
        }
        return chunk.toBuilder().setCount(count).build();
    }

    private static ByteString behindLast(RangeResponse chunk) {
        return chunk.getKvs(chunk.getKvsCount() - 1).getKey().concat(ZERO);
    }

    private long adjust(long keys, int bytes) {
        if (bytes < chunkBytes / 2) {
            return keys * 2;
        }
        return bytes > chunkBytes * 2L ? Math.max(1, keys / 2) : keys;
    }
}
