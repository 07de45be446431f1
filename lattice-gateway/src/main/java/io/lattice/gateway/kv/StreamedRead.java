package io.lattice.gateway.kv;

import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RangeStreamResponse;
import io.lattice.statemachine.query.QueryExecutor;
import java.util.Collections;
import java.util.Iterator;

/// Serves a `RangeStream` call whose result has several chunks. It sends one message per chunk, as
/// fast as the client reads them.
final class StreamedRead extends ChunkedRead {
    private final ServerCallStreamObserver<RangeStreamResponse> call;
    private final int keyspace;
    private final RangeRequest request;
    private Iterator<RangeResponse> chunks = Collections.emptyIterator();

    StreamedRead(
            ServerCallStreamObserver<RangeStreamResponse> call,
            ReadContext context,
            RangeRequest request,
            StreamControl stream) {
        super(call, context, stream, 0);
        this.call = call;
        this.keyspace = context.keyspace();
        this.request = request;
    }

    @Override
    void open(QueryExecutor query) {
        chunks = query.rangeStream(keyspace, request, PART_BYTES);
    }

    @Override
    boolean sendNext() {
        if (!chunks.hasNext()) {
            return false;
        }
        call.onNext(RangeStreamResponse.newBuilder().setRangeResponse(chunks.next()).build());
        return true;
    }
}
