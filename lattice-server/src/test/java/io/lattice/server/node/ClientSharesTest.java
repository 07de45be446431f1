package io.lattice.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.rpc.Responses;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.raft.TestNode;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// One client fills a node's limits, and another client of the same tenant is still served.
@Timeout(60)
final class ClientSharesTest {
    private static final int LIMIT = 8;
    private static final int LEASES = 128;
    private static final int BURST = 5_000;
    private static final String LIMITS =
            """
            [limits]
            calls_max = %1$d
            streams_max = %1$d
            watchers_max = %1$d
            waiters_max = %1$d
            leases_max = %2$d
            """
                    .formatted(LIMIT, LEASES);
    private static final ByteString KEY = copyFromUtf8("k");
    private static final WatchRequest WATCH =
            WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                    .build();
    private static final LockRequest LOCK = LockRequest.newBuilder().setName(KEY).build();

    @TempDir Path root;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private int port;
    private LatticeNode node;

    @BeforeEach
    void start() throws Exception {
        var ports = TestNode.addresses(2);
        port = ports.getLast().port();
        node = LatticeNode.start(PlainConfig.of(root, "n1", ports.getFirst().port(), port, LIMITS));
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        node.stop();
    }

    /// Returns a new connection of the client at a host.
    private Channel from(String host) {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port)
                        .usePlaintext()
                        .flowControlWindow(64 << 10)
                        .localSocketPicker(
                                new NettyChannelBuilder.LocalSocketPicker() {
                                    @Override
                                    public SocketAddress createSocketAddress(
                                            SocketAddress remote, Attributes attributes) {
                                        return new InetSocketAddress(host, 0);
                                    }
                                })
                        .build();
        channels.add(channel);
        return channel;
    }

    private long used(Limit limit) {
        NodeContext context = node.parts().context();
        return context.pools()
                .of(limit)
                .of(context.tenants().get().defaultTenant().keyspace())
                .used();
    }

    private long requestBytes() {
        return node.parts().clientPort().requestMemory().heldBytes();
    }

    @Test
    void requestsThatAStreamHasNotReadCountUntilTheyAreRead() throws Exception {
        Responses<WatchResponse> responses = new Responses<>();
        ClientCall<WatchRequest, WatchResponse> call =
                from("127.0.0.1").newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        responses.onNext(response);
                    }
                },
                new Metadata());

        // The refusals are long, so they soon fill the window of a client that does not read.
        for (int i = 0; i < BURST; i++) {
            call.sendMessage(WATCH);
        }

        await().until(() -> requestBytes() > 20_000);
        call.request(BURST);
        await().until(() -> responses.unread() == BURST && requestBytes() == 0);
    }

    @Test
    void aClientThatLeaksLeasesStopsAtTheLimitAndOthersStillGetAFew() {
        var leaking = LeaseGrpc.newBlockingStub(from("127.0.0.2"));
        var calm = LeaseGrpc.newBlockingStub(from("127.0.0.1"));
        LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
        for (int i = 0; i < LEASES; i++) {
            leaking.leaseGrant(grant);
        }
        assertThatThrownBy(() -> leaking.leaseGrant(grant)).hasMessageContaining("leases_max");

        calm.leaseGrant(grant);
        for (int i = 0; i < 20; i++) {
            long id = calm.leaseGrant(grant).getID();
            assertThatThrownBy(() -> calm.leaseGrant(grant)).hasMessageContaining("leases_max");
            calm.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
        }

        assertThatThrownBy(() -> leaking.leaseGrant(grant)).hasMessageContaining("leases_max");
        assertThat(used(Limit.LEASES)).isEqualTo(LEASES + 1);
    }

    @Test
    void fullLimitsRefuseOnlyTheClientThatFillsThem() throws Exception {
        Channel busy = from("127.0.0.2");
        Channel calm = from("127.0.0.1");
        LockGrpc.newBlockingStub(calm).lock(LOCK);
        await().until(() -> used(Limit.CALLS) == 0);
        for (int i = 0; i < LIMIT; i++) {
            LockGrpc.newStub(busy).lock(LOCK, new Responses<>());
            WatchGrpc.newStub(busy).watch(new Responses<>()).onNext(WATCH);
        }
        await().until(() ->
                Stream.of(Limit.CALLS, Limit.STREAMS, Limit.WATCHERS, Limit.WAITERS)
                        .allMatch(limit -> used(limit) == LIMIT));

        Channel busyAgain = from("127.0.0.2");
        assertThatThrownBy(() -> LockGrpc.newBlockingStub(busyAgain).lock(LOCK))
                .hasMessageContaining("limits.calls_max");
        Responses<WatchResponse> refused = new Responses<>();
        WatchGrpc.newStub(busyAgain).watch(refused);
        assertThat(refused.end().getDescription()).contains("limits.streams_max");

        Responses<WatchResponse> events = new Responses<>();
        WatchGrpc.newStub(calm).watch(events).onNext(WATCH);
        assertThat(events.next().getCanceled()).isFalse();
        long lease =
                LeaseGrpc.newBlockingStub(calm)
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();
        Responses<LeaseKeepAliveResponse> renewals = new Responses<>();
        LeaseGrpc.newStub(calm)
                .leaseKeepAlive(renewals)
                .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        assertThat(renewals.next().getTTL()).isEqualTo(600);
        LockGrpc.newStub(calm).lock(LOCK, new Responses<>());
        await().until(() -> used(Limit.WAITERS) == LIMIT + 1);
    }
}
