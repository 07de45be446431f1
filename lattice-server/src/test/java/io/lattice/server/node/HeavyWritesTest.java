package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.raft.TestNode;
import io.lattice.server.config.ConfigLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Writes that take long to apply, on a node whose tenants share one group. Each test has a tenant
/// of its own.
final class HeavyWritesTest {
    private static final int BLOCKS = 50;
    private static final int BLOCK_KEYS = 100;
    private static final int KEYS = BLOCKS * BLOCK_KEYS;

    private static final Compare ALL_EXIST =
            Compare.newBuilder()
                    .setKey(bytes("k/"))
                    .setRangeEnd(bytes("k0"))
                    .setResult(Compare.CompareResult.GREATER)
                    .build();

    @TempDir static Path root;

    private static LatticeNode node;
    private static ManagedChannel channel;

    @BeforeAll
    static void start() throws Exception {
        var ports = TestNode.addresses(2);
        String toml =
                """
                [cluster]
                node_id = "n1"
                raft_bind = "127.0.0.1:%d"
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                insecure = true
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                enabled = false
                [limits]
                txn_work = 400000
                txn_work_per_second = 1
                [tenants.tenant.nested]
                [tenants.tenant.refused]
                [tenants.tenant.paced]
                [tenants.tenant.locks]
                [tenants.tenant.roles]
                """
                        .formatted(ports.getFirst().port(), ports.getLast().port());
        node = LatticeNode.start(ConfigLoader.load(toml, "test", root, Map.of(), Map.of()));
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", ports.getLast().port())
                        .usePlaintext()
                        .build();
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        node.stop();
    }

    @Test
    void thousandsOfComparesOverOneRangeAreServed() {
        var client = KVGrpc.newBlockingStub(filled("nested"));
        TxnRequest inner =
                TxnRequest.newBuilder().addAllCompare(Collections.nCopies(64, ALL_EXIST)).build();
        RequestOp nested = RequestOp.newBuilder().setRequestTxn(inner).build();

        TxnResponse response =
                client.txn(
                        TxnRequest.newBuilder()
                                .addAllSuccess(Collections.nCopies(63, nested))
                                .addSuccess(put("done"))
                                .build());

        assertThat(response.getResponses(62).getResponseTxn().getSucceeded()).isTrue();
    }

    @Test
    void aWriteAboveTheLimitIsRefusedAndChangesNothing() {
        var client = KVGrpc.newBlockingStub(filled("refused"));
        var all = DeleteRangeRequest.newBuilder().setKey(bytes("k/")).setRangeEnd(bytes("k0"));
        RequestOp delete = RequestOp.newBuilder().setRequestDeleteRange(all).build();
        TxnRequest txn =
                TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(128, delete)).build();

        assertThatThrownBy(() -> client.txn(txn))
                .hasMessageMatching("INVALID_ARGUMENT: .* needs at least \\d+ .*")
                .hasMessageContaining("the limit is 400000 (limits.txn_work)");

        assertThat(client.deleteRange(all.setPrevKv(true).build()).getPrevKvsCount())
                .isEqualTo(KEYS);
    }

    @Test
    void largeWritesUseUpTheRateAndSmallOnesGoOn() {
        Channel tenant = filled("paced");
        var client = KVGrpc.newBlockingStub(tenant);
        TxnRequest large =
                TxnRequest.newBuilder().addCompare(ALL_EXIST).addSuccess(put("a")).build();

        assertThatThrownBy(() -> IntStream.range(0, 100).forEach(_ -> client.txn(large)))
                .hasMessageStartingWith("RESOURCE_EXHAUSTED")
                .hasMessageContaining("limits.txn_work_per_second");

        fill(tenant);
    }

    @Test
    void changesOfManyRolesUseUpTheRate() {
        var auth = AuthGrpc.newBlockingStub(of("roles"));
        String suffix = "r".repeat(32_000);

        assertThatThrownBy(() ->
                        IntStream.range(0, 300)
                                .forEach(i ->
                                        auth.roleAdd(
                                                AuthRoleAddRequest.newBuilder()
                                                        .setName(i + suffix)
                                                        .build())))
                .hasMessageStartingWith("RESOURCE_EXHAUSTED")
                .hasMessageContaining("limits.txn_work_per_second");
    }

    @Test
    void aLockWithManyWaitersFindsItsHolder() {
        Channel tenant = of("locks");
        var locks = LockGrpc.newBlockingStub(tenant);
        LockRequest.Builder request = LockRequest.newBuilder().setName(bytes("k"));
        ByteString held = locks.lock(request.build()).getKey();
        long lease =
                KVGrpc.newBlockingStub(tenant)
                        .range(RangeRequest.newBuilder().setKey(held).build())
                        .getKvs(0)
                        .getLease();
        fill(tenant);

        assertThat(locks.lock(request.setLease(lease).build()).getKey()).isEqualTo(held);
    }

    private static Channel of(String tenant) {
        Metadata headers = new Metadata();
        headers.put(TenantAdmission.TENANT, tenant);
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static Channel filled(String tenant) {
        Channel named = of(tenant);
        fill(named);
        return named;
    }

    /// Sends all its txns at once.
    private static void fill(Channel tenant) {
        List<Future<TxnResponse>> sent = new ArrayList<>();
        for (int block = 0; block < BLOCKS; block++) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = 0; i < BLOCK_KEYS; i++) {
                txn.addSuccess(put("k/" + block + "-" + i));
            }
            sent.add(KVGrpc.newFutureStub(tenant).txn(txn.build()));
        }
        sent.forEach(Futures::getUnchecked);
    }

    private static RequestOp put(String key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)))
                .build();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
