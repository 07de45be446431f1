package io.lattice.gateway.kv;

import com.google.protobuf.MessageLite;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RangeStreamResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.txn.RangeReader;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/// A validated read request, with three ways to produce its response: from memory, in one piece, or
/// in parts as the client reads it.
///
/// @param <A> the response type
interface ReadRequest<A extends MessageLite> {
    /// Returns whether the request is for a single key, so that [#inMemory] may succeed.
    default boolean isSingleKey() {
        return false;
    }

    /// Returns the response without waiting for the disk, or null if that is not possible.
    default @Nullable A inMemory(QueryExecutor query, int keyspace) {
        return null;
    }

    /// Returns the whole response, or null if it would need more than `bytesMax` bytes of memory.
    @Nullable A atOnce(QueryExecutor query, int keyspace, long bytesMax);

    /// Returns a read that produces the response incrementally, as the client reads it.
    ChunkedRead inParts(
            ServerCallStreamObserver<A> call,
            ChunkedRead.ReadContext context,
            StreamControl stream);

    /// The read request of a `Range` call.
    record OfRange(RangeRequest request) implements ReadRequest<RangeResponse> {
        @Override
        public boolean isSingleKey() {
            return request.getRangeEnd().isEmpty();
        }

        @Override
        public @Nullable RangeResponse inMemory(QueryExecutor query, int keyspace) {
            return query.rangeInMemory(keyspace, request);
        }

        @Override
        public @Nullable RangeResponse atOnce(QueryExecutor query, int keyspace, long bytesMax) {
            return query.range(keyspace, request, bytesMax);
        }

        @Override
        public ChunkedRead inParts(
                ServerCallStreamObserver<RangeResponse> call,
                ChunkedRead.ReadContext context,
                StreamControl stream) {
            long sortBytes = RangeReader.isSorted(request) ? context.reads().sortBytes() : 0;
            return new ChunkedUnaryRead(
                    call,
                    context,
                    (query, stopped) ->
                            query.longRange(context.keyspace(), request, sortBytes, stopped),
                    stream,
                    sortBytes);
        }
    }

    /// The read request of a `Txn` call that contains no writes.
    record OfTxn(TxnRequest request) implements ReadRequest<TxnResponse> {
        @Override
        public @Nullable TxnResponse atOnce(QueryExecutor query, int keyspace, long bytesMax) {
            return query.readOnlyTxn(keyspace, request, bytesMax);
        }

        @Override
        public ChunkedRead inParts(
                ServerCallStreamObserver<TxnResponse> call,
                ChunkedRead.ReadContext context,
                StreamControl stream) {
            long sortBytes = context.reads().sortBytes();
            return new ChunkedUnaryRead(
                    call,
                    context,
                    (query, stopped) ->
                            query.longTxn(context.keyspace(), request, sortBytes, stopped),
                    stream,
                    sortBytes);
        }
    }

    /// The read request of a `RangeStream` call.
    record OfStream(RangeRequest request) implements ReadRequest<RangeStreamResponse> {
        @Override
        public @Nullable RangeStreamResponse atOnce(
                QueryExecutor query, int keyspace, long bytesMax) {
            // Use the same chunking as for a longer result, which matches etcd.
            Iterator<RangeResponse> chunks =
                    query.rangeStream(keyspace, request, ChunkedRead.PART_BYTES);
            RangeResponse only = chunks.next();
            return chunks.hasNext()
                    ? null
                    : RangeStreamResponse.newBuilder().setRangeResponse(only).build();
        }

        @Override
        public ChunkedRead inParts(
                ServerCallStreamObserver<RangeStreamResponse> call,
                ChunkedRead.ReadContext context,
                StreamControl stream) {
            return new StreamedRead(call, context, request, stream);
        }
    }
}
