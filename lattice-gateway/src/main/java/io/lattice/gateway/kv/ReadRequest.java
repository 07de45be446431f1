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

/// What a call wants to read, checked already, and the ways to answer it.
///
/// @param <A> response
interface ReadRequest<A extends MessageLite> {
    /// Whether [#inMemory] may have an answer.
    default boolean isSingleKey() {
        return false;
    }

    /// Answers on a thread that may not wait for a disk; null if that can't be.
    default @Nullable A inMemory(QueryExecutor query, int keyspace) {
        return null;
    }

    /// Answers at once, unless more than `bytesMax` would have to be held: then null.
    @Nullable A atOnce(QueryExecutor query, int keyspace, long bytesMax);

    /// Answers while the client takes it.
    ChunkedRead inParts(
            ServerCallStreamObserver<A> call,
            ChunkedRead.ReadContext context,
            StreamControl stream);

    /// A Range.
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

    /// A txn that only reads.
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

    /// A RangeStream.
    record OfStream(RangeRequest request) implements ReadRequest<RangeStreamResponse> {
        @Override
        public @Nullable RangeStreamResponse atOnce(
                QueryExecutor query, int keyspace, long bytesMax) {
            // With the same chunks as if it were longer, and so as etcd.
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
