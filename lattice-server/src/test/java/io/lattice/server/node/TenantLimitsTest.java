package io.lattice.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.rpc.Responses;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.AuthRoleDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.AuthenticateResponse;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DowngradeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantResponse;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MemberAddRequest;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberPromoteRequest;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import io.lattice.proto.etcdserverpb.MemberUpdateRequest;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchCancelRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.v3electionpb.CampaignRequest;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3electionpb.LeaderRequest;
import io.lattice.proto.v3electionpb.LeaderResponse;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import io.lattice.raft.TestNode;
import io.lattice.statemachine.metrics.Count;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The rows of `docs/limits.md` on a whole node. Each test has a tenant of its own.
@Timeout(60)
final class TenantLimitsTest {
    private static final String LIMITS =
            """
            [auth]
            bcrypt_cost = 4
            [limits]
            waiters_max = 4
            snapshots_max = 1
            [tenants.tenant.leases]
            leases_max = 20
            [tenants.tenant.watchers]
            watchers_max = 3
            [tenants.tenant.streams]
            streams_max = 1
            calls_max = 1
            [tenants.tenant.keepalives]
            keepalives_max = 2
            [tenants.tenant.waiters]
            [tenants.tenant.snapshots]
            [tenants.tenant.users]
            auth_bytes_max = 2000
            [tenants.tenant.tokens]
            tokens_max = 2
            password_hashes_max = 1
            [tenants.tenant.responses]
            response_bytes_max = 4194304
            [tenants.tenant.rate]
            qps_limit = 20
            [tenants.tenant.bytes]
            bytes_limit = 10000
            [tenants.tenant.space]
            backend_quota_bytes = 1048576
            [tenants.tenant.revoked]
            [tenants.tenant.narrowed]
            [tenants.tenant.brief]
            lease_ttl_max_ms = 3600000
            [tenants.tenant.spans]
            [tenants.tenant.observers]
            waiters_max = 1
            """;

    @TempDir static Path root;

    private static int port;
    private static LatticeNode node;

    private ManagedChannel channel;

    @BeforeAll
    static void start() throws Exception {
        var ports = TestNode.addresses(2);
        port = ports.getLast().port();
        node = LatticeNode.start(PlainConfig.of(root, "n1", ports.getFirst().port(), port, LIMITS));
    }

    @BeforeEach
    void connect() {
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port)
                        .usePlaintext()
                        .flowControlWindow(64 << 10)
                        .build();
    }

    @AfterEach
    void disconnect() {
        channel.shutdownNow();
    }

    @AfterAll
    static void stop() {
        node.stop();
    }

    private Channel tenant(String name) {
        return with(channel, "lattice-tenant", name);
    }

    private static Channel with(Channel channel, String key, String value) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static void assertRefused(Status status, String key) {
        assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(status.getDescription()).contains(key);
    }

    private static Status outcome(Runnable call) {
        try {
            call.run();
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    private static long grant(Channel tenant) {
        return LeaseGrpc.newBlockingStub(tenant)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
    }

    private static long put(Channel tenant, String key, int bytes) {
        byte[] value = new byte[bytes];
        new Random(key.hashCode()).nextBytes(value);
        return KVGrpc.newBlockingStub(tenant)
                .put(
                        PutRequest.newBuilder()
                                .setKey(copyFromUtf8(key))
                                .setValue(ByteString.copyFrom(value))
                                .build())
                .getHeader()
                .getRevision();
    }

    private static RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(copyFromUtf8("\0")).setRangeEnd(copyFromUtf8("\0"));
    }

    private static RangeResponse count(Channel tenant) {
        return KVGrpc.newBlockingStub(tenant).range(all().setCountOnly(true).build());
    }

    private static WatchRequest watch(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key)))
                .build();
    }

    private static LockRequest lock(String name) {
        return LockRequest.newBuilder().setName(copyFromUtf8(name)).build();
    }

    /// Starts a call whose responses are never read. The future completes with the first headers.
    private static <Q, A> Future<Void> unread(
            Channel tenant, MethodDescriptor<Q, A> method, Q request) {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        ClientCall<Q, A> call = tenant.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        begun.complete(null);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        begun.completeExceptionally(status.asRuntimeException());
                    }
                },
                new Metadata());
        call.sendMessage(request);
        call.halfClose();
        return begun;
    }

    @Test
    void concurrentGrantsStopAtTheLimitAndARevokeMakesRoom() throws Exception {
        Channel tenant = tenant("leases");
        List<Responses<LeaseGrantResponse>> grants =
                Stream.generate(Responses<LeaseGrantResponse>::new).limit(100).toList();
        grants.forEach(grant ->
                LeaseGrpc.newStub(tenant)
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build(), grant));
        for (var grant : grants) {
            grant.end();
        }
        Status last;
        do {
            last = outcome(() -> grant(tenant));
        } while (last.isOk());

        assertRefused(last, "its limit of 20 (set by tenants.tenant.leases.leases_max)");
        assertRefused(
                outcome(() -> LockGrpc.newBlockingStub(tenant).lock(lock("a"))), "leases_max");
        var leases =
                LeaseGrpc.newBlockingStub(tenant)
                        .leaseLeases(LeaseLeasesRequest.getDefaultInstance());
        assertThat(leases.getLeasesCount()).isEqualTo(20);
        grant(tenant("default"));
        LeaseGrpc.newBlockingStub(tenant)
                .leaseRevoke(
                        LeaseRevokeRequest.newBuilder().setID(leases.getLeases(0).getID()).build());
        grant(tenant);
    }

    @Test
    void watchersCountOverAllStreamsAndByTheirSizeUntilTheyEnd() throws Exception {
        Responses<WatchResponse> first = new Responses<>();
        Responses<WatchResponse> second = new Responses<>();
        var firstRequests = WatchGrpc.newStub(tenant("watchers")).watch(first);
        var secondRequests = WatchGrpc.newStub(tenant("watchers")).watch(second);
        firstRequests.onNext(watch("k".repeat(300)));
        assertThat(first.next().getCanceled()).isFalse();

        secondRequests.onNext(watch("a"));

        assertThat(second.next().getCancelReason())
                .contains(
                        "would have 4 watchers, which exceeds its limit of 3 (set by tenants.tenant.watchers.watchers_max)");
        firstRequests.onNext(
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                        .build());
        assertThat(first.next().getCanceled()).isTrue();
        firstRequests.onNext(watch("k".repeat(300)));
        assertThat(first.next().getCanceled()).isFalse();
        firstRequests.onError(new CancellationException());
        await().until(() -> {
            secondRequests.onNext(watch("k".repeat(300)));
            return !second.next().getCanceled();
        });
    }

    @Test
    void streamsAndCallsHoldTheirPlacesUntilTheyEnd() throws Exception {
        Channel tenant = tenant("streams");
        Responses<WatchResponse> watch = new Responses<>();
        var requests = WatchGrpc.newStub(tenant).watch(watch);
        requests.onNext(watch("a"));
        watch.next();
        var incomplete =
                ClientCalls.asyncBidiStreamingCall(
                        tenant.newCall(
                                KVGrpc.getRangeMethod().toBuilder()
                                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                                        .build(),
                                CallOptions.DEFAULT),
                        new Responses<>());
        incomplete.onNext(all().build());
        // The connection's frames arrive in order.
        requests.onNext(watch("b"));
        watch.next();

        Responses<LeaseKeepAliveResponse> keepAlive = new Responses<>();
        LeaseGrpc.newStub(tenant).leaseKeepAlive(keepAlive);

        assertRefused(keepAlive.end(), "tenants.tenant.streams.streams_max");
        assertRefused(outcome(() -> count(tenant)), "tenants.tenant.streams.calls_max");
        incomplete.onCompleted();
        requests.onError(new CancellationException());
        await().until(() -> outcome(() -> count(tenant)).isOk());
        await().until(() ->
                outcome(() ->
                                KVGrpc.newBlockingStub(tenant)
                                        .rangeStream(all().build())
                                        .forEachRemaining(_ -> {}))
                        .isOk());
    }

    @Test
    void tooManyKeepAlivesInFlightEndTheirStreamAndLeaveNothingCounted() throws Exception {
        Channel tenant = tenant("keepalives");
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(grant(tenant)).build();
        Responses<LeaseKeepAliveResponse> flood = new Responses<>();
        var requests = LeaseGrpc.newStub(tenant).leaseKeepAlive(flood);

        IntStream.range(0, 1_000).forEach(_ -> requests.onNext(renewal));

        assertRefused(flood.end(), "tenants.tenant.keepalives.keepalives_max");
        await().until(() -> {
            Responses<LeaseKeepAliveResponse> calm = new Responses<>();
            var two = LeaseGrpc.newStub(tenant).leaseKeepAlive(calm);
            two.onNext(renewal);
            two.onNext(renewal);
            two.onCompleted();
            return calm.end().isOk();
        });
    }

    @Test
    void waitersKeepNeitherOtherTenantsNorCallsThatDoNotWaitFromTheirLocks() throws Exception {
        Channel tenant = tenant("waiters");
        var locks = LockGrpc.newBlockingStub(tenant);
        ByteString held = locks.lock(lock("busy")).getKey();
        // A reserve of one, and the shared half of four.
        List<Responses<LockResponse>> waiters =
                Stream.generate(Responses<LockResponse>::new).limit(3).toList();
        for (int i = 0; i < waiters.size(); i++) {
            int keys = i + 2;
            LockGrpc.newStub(tenant).lock(lock("busy"), waiters.get(i));
            await().until(() -> count(tenant).getCount() == keys);
        }
        RangeResponse before = count(tenant);

        assertRefused(outcome(() -> locks.lock(lock("busy"))), "limits.waiters_max");
        var elections = ElectionGrpc.newBlockingStub(tenant);
        assertRefused(
                outcome(() ->
                        elections.campaign(
                                CampaignRequest.newBuilder()
                                        .setName(copyFromUtf8("busy"))
                                        .build())),
                "limits.waiters_max");
        assertRefused(
                outcome(() ->
                        elections
                                .observe(
                                        LeaderRequest.newBuilder()
                                                .setName(copyFromUtf8("busy"))
                                                .build())
                                .next()),
                "limits.waiters_max");

        assertThat(count(tenant)).isEqualTo(before);
        locks.lock(lock("free"));
        elections.campaign(CampaignRequest.newBuilder().setName(copyFromUtf8("vacant")).build());
        var others = LockGrpc.newBlockingStub(tenant("default"));
        ByteString othersKey = others.lock(lock("theirs")).getKey();
        Responses<LockResponse> othersWaiter = new Responses<>();
        long keys = count(tenant("default")).getCount();
        LockGrpc.newStub(tenant("default")).lock(lock("theirs"), othersWaiter);
        await().until(() -> count(tenant("default")).getCount() > keys);
        others.unlock(UnlockRequest.newBuilder().setKey(othersKey).build());
        assertThat(othersWaiter.end().isOk()).isTrue();
        locks.unlock(UnlockRequest.newBuilder().setKey(held).build());
        assertThat(waiters.getFirst().end().isOk()).isTrue();
    }

    @Test
    void aSnapshotThatNobodyReadsKeepsOnlyItsOwnTenantFromSaving() throws Exception {
        SnapshotRequest request = SnapshotRequest.getDefaultInstance();
        put(tenant("snapshots"), "large", 1 << 20);
        unread(tenant("snapshots"), MaintenanceGrpc.getSnapshotMethod(), request).get();

        assertRefused(
                outcome(() ->
                        MaintenanceGrpc.newBlockingStub(tenant("snapshots"))
                                .snapshot(request)
                                .next()),
                "limits.snapshots_max");
        MaintenanceGrpc.newBlockingStub(tenant("default"))
                .snapshot(request)
                .forEachRemaining(_ -> {});
    }

    private static void addRole(Channel tenant, String name) {
        AuthGrpc.newBlockingStub(tenant)
                .roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    }

    private static void addUser(Channel tenant, String name) {
        var auth = AuthGrpc.newBlockingStub(tenant);
        auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("secret").build());
        addRole(tenant, name);
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }

    private static void permit(Channel tenant, String role, String key) {
        AuthGrpc.newBlockingStub(tenant)
                .roleGrantPermission(
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName(role)
                                .setPerm(Permission.newBuilder().setKey(copyFromUtf8(key)))
                                .build());
    }

    private static AuthenticateRequest credentials(String name) {
        return AuthenticateRequest.newBuilder().setName(name).setPassword("secret").build();
    }

    private static Channel login(Channel tenant, String name) {
        return with(
                tenant,
                "token",
                AuthGrpc.newBlockingStub(tenant).authenticate(credentials(name)).getToken());
    }

    private static void enableAuth(Channel tenant) {
        addUser(tenant, "root");
        AuthGrpc.newBlockingStub(tenant).authEnable(AuthEnableRequest.getDefaultInstance());
    }

    @Test
    void theLeasesOfAUserWithManyPermissionsAreCheckedAfterAnEstimate() {
        Channel tenant = tenant("spans");
        addUser(tenant, "app");
        for (int i = 0; i < 40; i++) {
            var write =
                    Permission.newBuilder()
                            .setPermType(Permission.Type.WRITE)
                            .setKey(copyFromUtf8("k" + i));
            AuthGrpc.newBlockingStub(tenant)
                    .roleGrantPermission(
                            AuthRoleGrantPermissionRequest.newBuilder()
                                    .setName("app")
                                    .setPerm(write)
                                    .build());
        }
        long own = grant(tenant);
        long foreign = grant(tenant);
        attach(tenant, "other", foreign);
        enableAuth(tenant);
        Channel app = login(tenant, "app");

        attach(app, "k1", own);
        attach(app, "k2", own);
        LeaseGrpc.newBlockingStub(app)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(own).build());

        assertThat(outcome(() -> attach(app, "k3", foreign)).getCode())
                .isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(count(login(tenant, "root")).getCount()).isEqualTo(1);
    }

    @Test
    void anObserverOfALongKeyNeedsFurtherPlaces() {
        Channel tenant = tenant("observers");
        put(tenant, "election/" + "k".repeat(100_000), 1);

        var leaders =
                ElectionGrpc.newBlockingStub(tenant)
                        .observe(
                                LeaderRequest.newBuilder()
                                        .setName(copyFromUtf8("election"))
                                        .build());

        assertRefused(outcome(leaders::next), "tenants.tenant.observers.waiters_max");
    }

    private static void attach(Channel tenant, String key, long lease) {
        KVGrpc.newBlockingStub(tenant)
                .put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setLease(lease).build());
    }

    @Test
    void usersRolesAndPermissionsShareOneLimitAndCanBeDeletedAtIt() {
        Channel tenant = tenant("users");
        String large = "r".repeat(1_600);
        addRole(tenant, large);

        String key = "tenants.tenant.users.auth_bytes_max";
        assertRefused(outcome(() -> addRole(tenant, "more")), key);
        assertRefused(outcome(() -> addUser(tenant, "more")), key);
        assertRefused(outcome(() -> permit(tenant, large, "k")), key);
        assertThatThrownBy(() -> addRole(tenant, "r".repeat(32_769)))
                .hasMessageContaining("the limit is 32768");
        AuthGrpc.newBlockingStub(tenant)
                .roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(large).build());
        addUser(tenant, "more");
    }

    @Test
    void loginsEndTheOldestTokenAndQueueOnlyUpToTheLimit() {
        Channel tenant = tenant("tokens");
        enableAuth(tenant);
        List<Channel> sessions = Stream.generate(() -> login(tenant, "root")).limit(3).toList();

        assertThat(sessions.stream().map(session -> outcome(() -> count(session)).getCode()))
                .containsExactly(Status.Code.UNAUTHENTICATED, Status.Code.OK, Status.Code.OK);
        await().until(() -> {
            List<Responses<AuthenticateResponse>> logins =
                    Stream.generate(Responses<AuthenticateResponse>::new).limit(50).toList();
            logins.forEach(
                    login -> AuthGrpc.newStub(tenant).authenticate(credentials("root"), login));
            boolean refused = false;
            for (var login : logins) {
                refused |=
                        String.valueOf(login.end().getDescription())
                                .contains("tenants.tenant.tokens.password_hashes_max");
            }
            return refused;
        });
    }

    @Test
    void responsesOfWritesAreDroppedWhenFarTooManyAreUnread() throws Exception {
        Channel tenant = tenant("responses");
        put(tenant, "large", 1 << 20);
        TxnRequest txn =
                TxnRequest.newBuilder()
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder()
                                                        .setKey(copyFromUtf8("small"))))
                        .addSuccess(RequestOp.newBuilder().setRequestRange(all()))
                        .build();

        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 10; i++) {
                                unread(tenant, KVGrpc.getTxnMethod(), txn).get();
                            }
                        })
                .hasMessageContaining("tenants.tenant.responses.response_bytes_max");

        put(tenant("default"), "large", 1 << 20);
        KVGrpc.newBlockingStub(tenant("default")).range(all().build());
    }

    @Test
    void messagesOfStreamsAreReadAtTheTenantsRate() throws Exception {
        Channel tenant = tenant("rate");
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(grant(tenant)).build();
        Responses<WatchResponse> created = new Responses<>();
        Responses<LeaseKeepAliveResponse> renewed = new Responses<>();
        var watches = WatchGrpc.newStub(tenant).watch(created);
        var renewals = LeaseGrpc.newStub(tenant).leaseKeepAlive(renewed);

        for (int i = 0; i < 10_000; i++) {
            watches.onNext(watch("k"));
            renewals.onNext(renewal);
        }

        // The first 20 are the burst; at this rate the rest outlasts the test's time limit.
        for (int i = 0; i < 40; i++) {
            assertThat(created.next().getCanceled()).isFalse();
            renewed.next();
        }
        assertThat(created.unread()).isLessThan(1_200);
        assertThat(renewed.unread()).isLessThan(1_900);
    }

    @Test
    void aRequestThatIsTooLargeCountsAgainstTheRateOfBytes() {
        Channel tenant = tenant("bytes");

        assertRefused(outcome(() -> put(tenant, "large", 3 << 20)), "larger than max");

        assertRefused(outcome(() -> count(tenant)), "etcdserver: too many requests");
    }

    @Test
    void largeAndSmallRequestsOfAJsonStreamAreServedInTheirOrder() throws Exception {
        String create =
                "{\"create_request\":{\"key\":\"aw==\",\"watch_id\":%d},\"unknown\":\"%s\"}";
        String body =
                IntStream.rangeClosed(1, 4)
                        .mapToObj(id -> create.formatted(id, "x".repeat(id % 2 * 100_000)))
                        .collect(Collectors.joining());
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d/v3/watch".formatted(port)))
                        .version(HttpClient.Version.HTTP_1_1)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build();

        try (HttpClient client = HttpClient.newHttpClient();
                Stream<String> lines =
                        client.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
            assertThat(
                            lines.limit(4)
                                    .map(line ->
                                            line.replaceAll(".*\"watch_id\":\"(\\d)\".*", "$1"))
                                    .toList())
                    .containsExactly("1", "2", "3", "4");
        }
    }

    @Test
    void disarmingStoresNothingAndCompactingMakesRoomWithoutAnAdministrator() {
        Channel tenant = tenant("space");
        var maintenance = MaintenanceGrpc.newBlockingStub(tenant);
        Runnable disarm =
                () ->
                        maintenance
                                .alarm(AlarmRequest.getDefaultInstance())
                                .getAlarmsList()
                                .forEach(alarm ->
                                        maintenance.alarm(
                                                AlarmRequest.newBuilder()
                                                        .setAction(
                                                                AlarmRequest.AlarmAction.DEACTIVATE)
                                                        .setMemberID(alarm.getMemberID())
                                                        .setAlarm(alarm.getAlarm())
                                                        .build()));
        AtomicInteger keys = new AtomicInteger();
        await().atMost(Duration.ofSeconds(30))
                .until(() ->
                        !outcome(() -> put(tenant, "k" + keys.incrementAndGet(), 500_000)).isOk());
        long revision = count(tenant).getHeader().getRevision();

        List<Runnable> writes =
                List.of(
                        () -> put(tenant, "more", 1),
                        () -> grant(tenant),
                        () -> LockGrpc.newBlockingStub(tenant).lock(lock("a")));
        for (Runnable write : writes) {
            disarm.run();
            assertRefused(outcome(write), "database space exceeded");
        }

        assertThat(count(tenant).getHeader().getRevision()).isEqualTo(revision);
        var kv = KVGrpc.newBlockingStub(tenant);
        long deleted =
                kv.deleteRange(
                                DeleteRangeRequest.newBuilder()
                                        .setKey(all().getKey())
                                        .setRangeEnd(all().getRangeEnd())
                                        .build())
                        .getHeader()
                        .getRevision();
        kv.compact(CompactionRequest.newBuilder().setRevision(deleted).build());
        await().atMost(Duration.ofSeconds(30))
                .until(() -> {
                    disarm.run();
                    return outcome(() -> put(tenant, "more", 1)).isOk();
                });
    }

    private static Responses<WatchResponse> watching(Channel session) throws InterruptedException {
        Responses<WatchResponse> events = new Responses<>();
        WatchGrpc.newStub(session).watch(events).onNext(watch("k"));
        assertThat(events.next().getCanceled()).isFalse();
        return events;
    }

    @Test
    void aLeaseGetsItsTtlUnlessItsTenantHasAMaximum() {
        long years = Duration.ofDays(28 * 365).toSeconds();
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(years).build();
        long cuts = Count.LEASES_CUT.sum();

        long free = LeaseGrpc.newBlockingStub(tenant("default")).leaseGrant(request).getTTL();
        long cut = LeaseGrpc.newBlockingStub(tenant("brief")).leaseGrant(request).getTTL();

        assertThat(free).isEqualTo(years);
        assertThat(cut).isEqualTo(3_600);
        assertThat(Count.LEASES_CUT.sum()).isEqualTo(cuts + 1);
    }

    @Test
    void watchesEndWhenTheirUserLosesAccessAndGetNoFurtherEvent() throws Exception {
        Channel tenant = tenant("revoked");
        for (String user : List.of("deleted", "password", "role", "permission")) {
            addUser(tenant, user);
            permit(tenant, user, "k");
        }
        Responses<WatchResponse> anonymous = watching(tenant);
        enableAuth(tenant);
        var ended =
                List.of(
                        anonymous,
                        watching(login(tenant, "deleted")),
                        watching(login(tenant, "password")));
        var cancelled =
                List.of(watching(login(tenant, "role")), watching(login(tenant, "permission")));
        Channel root = login(tenant, "root");
        var auth = AuthGrpc.newBlockingStub(root);

        auth.userDelete(AuthUserDeleteRequest.newBuilder().setName("deleted").build());
        auth.userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                        .setName("password")
                        .setPassword("other")
                        .build());
        auth.userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName("role").setRole("role").build());
        forbid(root, "permission", "k", "");
        put(root, "k", 1);

        for (Responses<WatchResponse> stream : ended) {
            assertThat(stream.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(stream.unread()).isZero();
        }
        for (Responses<WatchResponse> stream : cancelled) {
            assertDenied(stream.next(), 0);
        }
    }

    @Test
    void aLostPermissionEndsOnlyTheWatchersAndObserversOfItsKeys() throws Exception {
        Channel tenant = tenant("narrowed");
        addUser(tenant, "app");
        permit(tenant, "app", "k");
        permit(tenant, "app", "old");
        AuthGrpc.newBlockingStub(tenant)
                .roleGrantPermission(
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName("app")
                                .setPerm(
                                        Permission.newBuilder()
                                                .setKey(copyFromUtf8("e/"))
                                                .setRangeEnd(copyFromUtf8("e0")))
                                .build());
        put(tenant, "e/1", 1);
        enableAuth(tenant);
        Channel root = login(tenant, "root");
        Channel app = login(tenant, "app");
        Responses<LeaderResponse> leaders = new Responses<>();
        ElectionGrpc.newStub(app)
                .observe(LeaderRequest.newBuilder().setName(copyFromUtf8("e")).build(), leaders);
        leaders.next();
        Responses<WatchResponse> events = new Responses<>();
        var requests = WatchGrpc.newStub(app).watch(events);
        for (String key : List.of("k", "old")) {
            requests.onNext(watch(key));
            assertThat(events.next().getCanceled()).isFalse();
        }

        forbid(root, "app", "old", "");

        assertDenied(events.next(), 1);
        put(root, "old", 1);
        put(root, "k", 1);
        put(root, "e/1", 2);
        assertThat(events.next().getEvents(0).getKv().getKey()).isEqualTo(copyFromUtf8("k"));
        assertThat(leaders.next().getKv().getValue()).hasSize(2);

        forbid(root, "app", "e/", "e0");
        put(root, "e/1", 3);
        put(root, "k", 1);

        assertThat(leaders.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(leaders.unread()).isZero();
        assertThat(events.next().getEventsCount()).isEqualTo(1);
    }

    private static void forbid(Channel root, String role, String key, String rangeEnd) {
        AuthGrpc.newBlockingStub(root)
                .roleRevokePermission(
                        AuthRoleRevokePermissionRequest.newBuilder()
                                .setRole(role)
                                .setKey(copyFromUtf8(key))
                                .setRangeEnd(copyFromUtf8(rangeEnd))
                                .build());
    }

    private static void assertDenied(WatchResponse response, long watchId) {
        assertThat(response.getCanceled()).isTrue();
        assertThat(response.getWatchId()).isEqualTo(watchId);
        assertThat(response.getCancelReason())
                .isEqualTo(
                        "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    }

    @Test
    void onlyTheDefaultTenantMayDoWhatConcernsAll() {
        var maintenance = MaintenanceGrpc.newBlockingStub(tenant("waiters"));
        var cluster = ClusterGrpc.newBlockingStub(tenant("waiters"));
        List<ThrowingCallable> calls =
                List.of(
                        () -> maintenance.moveLeader(MoveLeaderRequest.getDefaultInstance()),
                        () -> maintenance.downgrade(DowngradeRequest.getDefaultInstance()),
                        () -> cluster.memberAdd(MemberAddRequest.getDefaultInstance()),
                        () -> cluster.memberRemove(MemberRemoveRequest.getDefaultInstance()),
                        () -> cluster.memberUpdate(MemberUpdateRequest.getDefaultInstance()),
                        () -> cluster.memberPromote(MemberPromoteRequest.getDefaultInstance()));

        calls.forEach(call ->
                assertThatThrownBy(call)
                        .hasMessageContainingAll("PERMISSION_DENIED", "admin.identities"));

        cluster.memberList(MemberListRequest.getDefaultInstance());
        MaintenanceGrpc.newBlockingStub(tenant("default"))
                .defragment(DefragmentRequest.getDefaultInstance());
    }
}
