package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.cp.routing.RoutingTable;
import io.lattice.gateway.admission.Capacity;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import io.lattice.proto.v3lockpb.UnlockResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Calls that are open when a manifest takes their tenant away, over a real connection.
@Timeout(60)
class LostAccessTest {
    private static final Manifest.Group GROUP =
            new Manifest.Group(List.of(new Manifest.Replica("n1", "h1:2380")));

    private volatile Manifest manifest = manifest("default", true);
    private final LiveTenants tenants = new LiveTenants(() -> manifest, "default");
    private final Pools pools = new Pools(Capacity.defaults());
    private final BlockingQueue<StreamObserver<WatchResponse>> watches =
            new LinkedBlockingQueue<>();
    private final AtomicInteger requests = new AtomicInteger();
    private CallLimits limits;
    private Server server;
    private ManagedChannel channel;

    private static Manifest manifest(String name, boolean active) {
        LeaseTtlPolicy ttl =
                new LeaseTtlPolicy(
                        Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofDays(1));
        Manifest.Tenant tenant =
                new Manifest.Tenant(
                        1,
                        "g1",
                        1,
                        new Manifest.Access(Set.of(), Set.of()),
                        ttl,
                        QuotaPolicy.UNLIMITED,
                        new Manifest.Service(active, Duration.ofMinutes(5)));
        return new Manifest(Map.of(name, tenant), Map.of("g1", GROUP));
    }

    @BeforeEach
    void start() throws IOException {
        TenantAdmission admission =
                new TenantAdmission(
                        tenants,
                        new EpochCheck(new RoutingTable(() -> manifest), new LongAdder()),
                        TenantAdmission.PlainText.ALL,
                        false);
        limits =
                new CallLimits(
                        admission,
                        tenants,
                        pools,
                        new ResponseMemory(pools.of(Limit.RESPONSE_BYTES)));
        server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                        .directExecutor()
                        .addTransportFilter(admission)
                        .intercept(limits)
                        .intercept(admission)
                        .addService(
                                new WatchGrpc.WatchImplBase() {
                                    @Override
                                    public StreamObserver<WatchRequest> watch(
                                            StreamObserver<WatchResponse> responses) {
                                        ((ServerCallStreamObserver<WatchResponse>) responses)
                                                .setOnCancelHandler(() -> {});
                                        watches.add(responses);
                                        return new Responses<>(_ -> requests.incrementAndGet());
                                    }
                                })
                        .addService(
                                new LockGrpc.LockImplBase() {
                                    @Override
                                    public void lock(
                                            LockRequest request,
                                            StreamObserver<LockResponse> never) {
                                        requests.incrementAndGet();
                                    }

                                    @Override
                                    public void unlock(
                                            UnlockRequest request,
                                            StreamObserver<UnlockResponse> never) {
                                        requests.incrementAndGet();
                                    }
                                })
                        .build()
                        .start();
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                        .usePlaintext()
                        .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private void change(String name, boolean active) {
        manifest = manifest(name, active);
        tenants.refresh();
    }

    @ParameterizedTest
    @CsvSource({"default, false", "another, true"})
    void idleStreamsAndWaitingLocksEndAndFreeTheirPlaces(String name, boolean active)
            throws Exception {
        Responses<WatchResponse> watch = new Responses<>();
        Responses<LockResponse> lock = new Responses<>();
        WatchGrpc.newStub(channel).watch(watch).onNext(WatchRequest.getDefaultInstance());
        LockGrpc.newStub(channel).lock(LockRequest.getDefaultInstance(), lock);
        await().until(() -> requests.get() == 2);

        change(name, active);
        limits.endDenied();

        assertThat(watch.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(lock.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        await().until(() ->
                pools.of(Limit.STREAMS).of(1).used() + pools.of(Limit.CALLS).of(1).used() == 0);
    }

    @Test
    void noMessagePassesInEitherDirectionBeforeTheNextPoll() throws Exception {
        Responses<WatchResponse> receiving = new Responses<>();
        WatchGrpc.newStub(channel).watch(receiving);
        StreamObserver<WatchResponse> events = watches.take();
        Responses<WatchResponse> asking = new Responses<>();
        StreamObserver<WatchRequest> asks = WatchGrpc.newStub(channel).watch(asking);
        watches.take();

        change("default", false);
        events.onNext(WatchResponse.getDefaultInstance());
        asks.onNext(WatchRequest.getDefaultInstance());

        assertThat(receiving.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(asking.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(receiving.unread()).isZero();
        assertThat(requests).hasValue(0);
    }

    @Test
    void aRequestThatIsCompletedAfterTheChangeIsRefused() throws Exception {
        Responses<UnlockResponse> response = new Responses<>();
        StreamObserver<UnlockRequest> request =
                ClientCalls.asyncBidiStreamingCall(
                        channel.newCall(
                                LockGrpc.getUnlockMethod().toBuilder()
                                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                                        .build(),
                                CallOptions.DEFAULT),
                        response);
        request.onNext(UnlockRequest.getDefaultInstance());
        await().until(() -> pools.of(Limit.CALLS).of(1).used() == 1);

        change("default", false);
        request.onCompleted();

        assertThat(response.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(requests).hasValue(0);
    }
}
