package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Collections;
import org.junit.jupiter.api.Test;

final class CheckedRequestsTest {
    private static final int BYTES_MAX = 1 << 20;

    private final ServerServiceDefinition served =
            new CheckedRequests(BYTES_MAX).check(new KVGrpc.KVImplBase() {}.bindService());

    /// The default limit on operations is 128, and each level has one.
    @Test
    void txnsNestAsDeepAsOperationsAllow() {
        TxnRequest txn = TxnRequest.getDefaultInstance();
        for (int level = 0; level < 128; level++) {
            txn = TxnRequest.newBuilder().addSuccess(nested(txn)).build();
        }

        assertThat(parsed(KVGrpc.getTxnMethod(), txn.toByteArray())).isEqualTo(txn);
    }

    @Test
    void otherRequestsAreReadAsTheyAre() {
        PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

        assertThat(parsed(KVGrpc.getPutMethod(), put.toByteArray())).isEqualTo(put);
    }

    @Test
    void aMessageOfTooManyElementsIsRefusedBeforeItIsBuilt() {
        TxnRequest txn =
                TxnRequest.newBuilder()
                        .addAllSuccess(Collections.nCopies(200_000, RequestOp.getDefaultInstance()))
                        .build();

        assertThat(parsed(KVGrpc.getTxnMethod(), txn.toByteArray()))
                .asString()
                .contains(
                        "it has 200000 nested messages and list elements, and the limit is 131072. Send a smaller request, or raise limits.request_bytes.");
    }

    @Test
    void unknownFieldsAreDropped() {
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
        RequestOp operation = RequestOp.newBuilder().setUnknownFields(unknown).build();
        TxnRequest txn = TxnRequest.newBuilder().addSuccess(operation).build();

        assertThat(parsed(KVGrpc.getTxnMethod(), txn.toByteArray()))
                .isEqualTo(
                        TxnRequest.newBuilder().addSuccess(RequestOp.getDefaultInstance()).build());
    }

    @Test
    void aCompressedMessageIsReadOnlyUpToTheLimit() {
        InputStream endless =
                new InputStream() {
                    @Override
                    public int read() {
                        return 1;
                    }
                };

        assertThat(
                        served.getMethod(KVGrpc.getPutMethod().getFullMethodName())
                                .getMethodDescriptor()
                                .parseRequest(endless))
                .asString()
                .contains("after decompression larger than max");
    }

    private static RequestOp nested(TxnRequest txn) {
        return RequestOp.newBuilder().setRequestTxn(txn).build();
    }

    private Object parsed(MethodDescriptor<?, ?> method, byte[] encoded) {
        return served.getMethod(method.getFullMethodName())
                .getMethodDescriptor()
                .parseRequest(new ByteArrayInputStream(encoded));
    }
}
