package io.lattice.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.rpc.Responses;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.raft.TestNode;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What a node still does while a client's scans occupy every thread that they may use.
@Timeout(60)
final class FloodedNodeTest {
    private static final RangeRequest LIST =
            RangeRequest.newBuilder()
                    .setKey(copyFromUtf8("a"))
                    .setRangeEnd(copyFromUtf8("z"))
                    .build();

    @TempDir Path root;

    private final CountDownLatch scansEnd = new CountDownLatch(1);
    private LatticeNode node;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws Exception {
        var ports = TestNode.addresses(2);
        int port = ports.getLast().port();
        node = LatticeNode.start(PlainConfig.of(root, "n1", ports.getFirst().port(), port, ""));
        channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    }

    @AfterEach
    void stop() {
        scansEnd.countDown();
        channel.shutdownNow();
        node.stop();
    }

    private void occupyScans(ClientId client) {
        NodeContext context = node.parts().context();
        int keyspace = context.tenants().get().defaultTenant().keyspace();
        Executor lane = context.threads().fairScans().of(keyspace, client);
        for (int i = 0; i < 1_000; i++) {
            lane.execute(() -> Uninterruptibles.awaitUninterruptibly(scansEnd));
        }
    }

    @Test
    void anotherClientCanList() {
        occupyScans(new ClientId("", "127.0.0.2"));

        assertThat(KVGrpc.newBlockingStub(channel).range(LIST).getCount()).isZero();
    }

    @Test
    void leasesAreRenewedEvenForTheClientThatScans() throws Exception {
        long lease =
                LeaseGrpc.newBlockingStub(channel)
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();
        occupyScans(new ClientId("", "127.0.0.1"));
        occupyScans(new ClientId("", "127.0.0.2"));

        Responses<LeaseKeepAliveResponse> renewals = new Responses<>();
        StreamObserver<LeaseKeepAliveRequest> stream =
                LeaseGrpc.newStub(channel).leaseKeepAlive(renewals);
        for (int i = 0; i < 200; i++) {
            stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        }

        for (int i = 0; i < 200; i++) {
            assertThat(renewals.next().getTTL()).isEqualTo(600);
        }
    }

    /// An estimate needs a scan thread, so such a write can only wait here.
    @Test
    void aSmallWriteOverARangeIsEstimatedAndDroppedIfItsClientGivesUp() {
        TxnRequest guarded =
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(LIST.getKey())
                                        .setRangeEnd(LIST.getRangeEnd()))
                        .addSuccess(put("abandoned"))
                        .build();
        KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(channel);
        occupyScans(new ClientId("", "127.0.0.2"));
        occupyScans(new ClientId("", "127.0.0.3"));

        assertThatThrownBy(() -> keys.withDeadlineAfter(300, TimeUnit.MILLISECONDS).txn(guarded))
                .hasMessageContaining("DEADLINE_EXCEEDED");
        // This follows the cancellation on the connection.
        keys.put(PutRequest.newBuilder().setKey(copyFromUtf8("0")).build());
        scansEnd.countDown();

        assertThat(
                        keys.txn(guarded.toBuilder().setSuccess(0, put("wanted")).build())
                                .getSucceeded())
                .isTrue();
        assertThat(keys.range(LIST).getKvsList())
                .extracting(kv -> kv.getKey().toStringUtf8())
                .containsExactly("wanted");
    }

    private static RequestOp.Builder put(String key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8(key)));
    }
}
