package io.lattice.it.tenant;

import static io.lattice.it.GrownCluster.bytes;
import static io.lattice.it.GrownCluster.everything;
import static io.lattice.it.GrownCluster.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.telemetry.Scrape;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RangeStreamResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What clients see while their tenant moves between g1 on n1 and g2 on n2. The node n3 is in no
/// group, so it relays every call.
class MovingTenantTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int RELAY = 2;

    /// The default of `limits.request_timeout_ms`.
    private static final int REQUEST_TIMEOUT_SECONDS = 7;

    private static GrownCluster grown;

    @BeforeAll
    static void start() {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        "moving",
                        1,
                        3,
                        "[backup]\nto = \"%s\"\ninterval = \"1s\"\n"
                                .formatted(CLUSTERS.directory("moving-backup")));
        grown.createGroup("g2", 1);
    }

    @Test
    void noWriteFailsOrIsDoubledAndAWatchResumesWithoutAGap() {
        grown.createTenant("busy", "g1");
        AtomicBoolean enough = new AtomicBoolean();
        AtomicInteger acknowledged = new AtomicInteger();
        List<CompletableFuture<Void>> writers =
                IntStream.range(0, 3)
                        .mapToObj(node ->
                                CompletableFuture.runAsync(
                                        () -> {
                                            for (int i = 0; !enough.get(); i++) {
                                                grown.put(node, "busy", "k" + node, "v" + i);
                                                acknowledged.incrementAndGet();
                                                assertThat(
                                                                grown.get(
                                                                        (node + 1) % 3,
                                                                        "busy",
                                                                        "k" + node))
                                                        .isEqualTo("v" + i);
                                            }
                                        },
                                        Thread::startVirtualThread))
                        .toList();
        List<Long> seen = new ArrayList<>();

        for (int move = 0; move < 6; move++) {
            try (WatchRecorder watch = watchFrom(move % 3, "busy", 2 + seen.size())) {
                watch.await("events", it -> !it.events(0).isEmpty());
                grown.move("busy", move % 2 == 0 ? "g2" : "g1");
                watch.await("the end of the stream", it -> it.end() != null);
                assertThat(watch.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                watch.events(0).forEach(event -> seen.add(event.getKv().getModRevision()));
            }
        }
        enough.set(true);
        writers.forEach(CompletableFuture::join);

        long last = grown.put(RELAY, "busy", "k", "last");
        assertThat(last).isEqualTo(acknowledged.get() + 2);
        try (WatchRecorder watch = watchFrom(RELAY, "busy", 2 + seen.size())) {
            watch.await("the rest", it -> seen.size() + it.events(0).size() >= last - 1);
            watch.events(0).forEach(event -> seen.add(event.getKv().getModRevision()));
        }
        assertThat(seen).isEqualTo(LongStream.rangeClosed(2, last).boxed().toList());
        assertThat(metric(RELAY, "lattice_relayed_calls_total")).isPositive();
        assertThat(
                        IntStream.range(0, 3)
                                .mapToDouble(node -> metric(node, "lattice_delayed_calls_total"))
                                .sum())
                .isPositive();
    }

    private static double metric(int node, String name) {
        NodeSpec spec = grown.cluster().node(node);
        return Scrape.of("http://%s:%d/metrics".formatted(spec.host(), spec.metricsPort()))
                .value(name);
    }

    /// The stream's first request waits while its call is routed again, and must not get lost.
    @Test
    void aWatchThatIsOpenedDuringAMoveIsAnswered() {
        grown.createTenant("watched", "g1");
        grown.put(0, "watched", "k", "v");
        CompletableFuture<Void> moves =
                CompletableFuture.runAsync(
                        () ->
                                IntStream.range(0, 6)
                                        .forEach(move ->
                                                grown.move("watched", move % 2 == 0 ? "g2" : "g1")),
                        Thread::startVirtualThread);
        int answered = 0;
        for (int i = 0; !moves.isDone(); i++) {
            try (WatchRecorder watch = watchFrom(i % 3, "watched", 2)) {
                watch.await(
                        "the event or the end", it -> it.end() != null || !it.events(0).isEmpty());
                answered += watch.events(0).size();
            }
        }
        moves.join();
        assertThat(answered).isPositive();
    }

    private static WatchRecorder watchFrom(int node, String tenant, long revision) {
        WatchRecorder watch = WatchRecorder.open(grown.channel(node, tenant));
        watch.create(
                WatchCreateRequest.newBuilder()
                        .setKey(bytes("k"))
                        .setRangeEnd(bytes("l"))
                        .setStartRevision(revision));
        return watch;
    }

    @Test
    void aLockIsKeptAndItsWaiterGoesOnWaiting() throws Exception {
        grown.createTenant("locks", "g1");
        LeaseGrpc.LeaseBlockingStub leases =
                LeaseGrpc.newBlockingStub(grown.channel(RELAY, "locks"));
        for (long id = 1; id <= 2; id++) {
            leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(300).build());
        }
        LockRequest.Builder lock = LockRequest.newBuilder().setName(bytes("lock"));
        LockResponse held =
                LockGrpc.newBlockingStub(grown.channel(0, "locks")).lock(lock.setLease(1).build());
        Future<LockResponse> waiter =
                LockGrpc.newFutureStub(grown.channel(RELAY, "locks"))
                        .lock(lock.setLease(2).build());
        grown.await(
                "the waiter has queued",
                () -> grown.kv(0, "locks").range(everything().build()).getCount() == 2);

        grown.move("locks", "g2");
        grown.move("locks", "g1");

        assertThat(
                        leases.leaseTimeToLive(
                                        LeaseTimeToLiveRequest.newBuilder()
                                                .setID(1)
                                                .setKeys(true)
                                                .build())
                                .getKeysList())
                .containsExactly(held.getKey());
        assertThat(waiter).isNotDone();
        LockGrpc.newBlockingStub(grown.channel(1, "locks"))
                .unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build());
        assertThat(waiter.get(30, TimeUnit.SECONDS).getKey().toStringUtf8()).isEqualTo("lock/2");
    }

    @Test
    @Tag("faults")
    void aWaiterWithoutALeaseKeepsItsPlaceAndOutlastsMovesThatAreFarApart() throws Exception {
        grown.createTenant("standby", "g1");
        LockRequest lock = LockRequest.newBuilder().setName(bytes("lock")).build();
        LeaseGrpc.LeaseBlockingStub leases =
                LeaseGrpc.newBlockingStub(grown.channel(RELAY, "standby"));
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(300).build());
        LockResponse held =
                LockGrpc.newBlockingStub(grown.channel(0, "standby"))
                        .lock(lock.toBuilder().setLease(1).build());
        Future<LockResponse> waiter =
                LockGrpc.newFutureStub(grown.channel(RELAY, "standby")).lock(lock);
        grown.await(
                "the waiter has queued",
                () -> grown.kv(0, "standby").range(everything().build()).getCount() == 2);

        grown.move("standby", "g2");
        leases.leaseGrant(
                LeaseGrantRequest.newBuilder()
                        .setID(2)
                        .setTTL(REQUEST_TIMEOUT_SECONDS + 1)
                        .build());
        grown.await(
                "more than the request timeout has passed",
                () ->
                        leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(2).build())
                                        .getTTL()
                                < 0);
        grown.move("standby", "g1");

        assertThat(waiter).isNotDone();
        LockGrpc.newBlockingStub(grown.channel(1, "standby"))
                .unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build());
        LockResponse taken = waiter.get(30, TimeUnit.SECONDS);
        assertThat(grown.kv(0, "standby").range(everything().build()).getKvsList())
                .singleElement()
                .satisfies(kv -> {
                    assertThat(kv.getKey()).isEqualTo(taken.getKey());
                    assertThat(kv.getCreateRevision()).isEqualTo(3);
                });
    }

    @Test
    void usersAndTheirPermissionsHoldThroughARelayAndAMove() {
        grown.createTenant("guarded", "g1");
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(grown.channel(RELAY, "guarded"));
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("secret").build());
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        AuthenticateRequest login =
                AuthenticateRequest.newBuilder().setName("root").setPassword("secret").build();
        String token = auth.authenticate(login).getToken();
        with("token", token, "guarded").put(putOf("k", "v").build());

        grown.move("guarded", "g2");

        assertThatThrownBy(() -> grown.get(RELAY, "guarded", "k"))
                .hasMessageContaining("user name is empty");
        assertThatThrownBy(() -> with("token", token, "guarded").range(everything().build()))
                .hasMessageContaining("invalid auth token");
        assertThat(
                        with("token", auth.authenticate(login).getToken(), "guarded")
                                .range(everything().build())
                                .getCount())
                .isOne();
    }

    private static KVGrpc.KVBlockingStub with(String name, String value, String tenant) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return grown.kv(RELAY, tenant)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    void aClientThatNamesAnEpochLearnsOfTheMove() {
        grown.createTenant("routed", "g1");
        String epoch = Long.toString(grown.show("routed").getDocument().getRoutingEpoch());
        with("lattice-routing-epoch", epoch, "routed").put(putOf("k", "v").build());

        grown.move("routed", "g2");

        grown.await(
                "the epoch is refused",
                () ->
                        String.valueOf(
                                        catchThrowable(() ->
                                                with("lattice-routing-epoch", epoch, "routed")
                                                        .range(everything().build())))
                                .contains("routing epoch changed"));
    }

    @Test
    @Tag(Needs.CURL)
    void aLongResponseIsRelayedInProtobufAndInJson() {
        grown.createTenant("large", "g2");
        for (int i = 0; i < 12; i++) {
            grown.put(RELAY, "large", "k" + i, Character.toString('a' + i).repeat(1 << 20));
        }

        RangeResponse direct = grown.kv(1, "large").range(everything().build());

        assertThat(direct.getKvsCount()).isEqualTo(12);
        assertThat(grown.kv(RELAY, "large").range(everything().build()).equals(direct)).isTrue();
        assertThat(rangeAsJson(RELAY))
                .hasSizeGreaterThan(16 << 20)
                .matches(body -> body.startsWith("{"), "is not in chunks")
                .matches(rangeAsJson(1)::equals, "equals the direct response");
        List<RangeStreamResponse> chunks = new ArrayList<>();
        grown.kv(RELAY, "large").rangeStream(everything().build()).forEachRemaining(chunks::add);
        assertThat(chunks.stream().mapToInt(chunk -> chunk.getRangeResponse().getKvsCount()).sum())
                .isEqualTo(12);
    }

    private static String rangeAsJson(int node) {
        String all = "{\"key\": \"AA==\", \"range_end\": \"AA==\"}";
        return Command.run(
                        GrownCluster.LIMIT,
                        List.of(
                                "curl",
                                "-sS",
                                // This would show the framing of a response in chunks.
                                "--raw",
                                "-H",
                                "lattice-tenant: large",
                                "-d",
                                all,
                                grown.cluster().clientUrl(node) + "/v3/kv/range"))
                .orThrow()
                .out();
    }

    @Test
    void theBackupGoesOnAcrossAMoveAndRestoresThroughAnyNode() {
        grown.createTenant("saved", "g1");
        grown.put(0, "saved", "before", "1");
        BackupMark before = awaitSaved("saved");

        grown.move("saved", "g2");
        grown.put(0, "saved", "after", "2");
        BackupMark after = awaitSaved("saved");

        assertThat(after.getTimeline()).isEqualTo(before.getTimeline());
        assertThat(after.getChainStart()).isEqualTo(before.getChainStart());
        assertThat(after.getGaps()).isZero();
        grown.createTenant("copy", "g2");
        grown.lattice(
                        "backup",
                        "restore",
                        "--from",
                        CLUSTERS.directory("moving-backup").toString(),
                        "--tenant",
                        "saved",
                        "--into",
                        "copy")
                .orThrow();
        assertThat(grown.get(RELAY, "copy", "before") + grown.get(RELAY, "copy", "after"))
                .isEqualTo("12");
    }

    private static BackupMark awaitSaved(String tenant) {
        Supplier<TenantBackup> status =
                () ->
                        grown
                                .admin(RELAY)
                                .backupStatus(BackupStatusRequest.getDefaultInstance())
                                .getTenantsList()
                                .stream()
                                .filter(it -> it.getTenant().equals(tenant))
                                .findAny()
                                .orElse(TenantBackup.getDefaultInstance());
        grown.await(
                tenant + " is backed up",
                () -> {
                    TenantBackup backup = status.get();
                    return backup.getState() == TenantBackup.State.OK
                            && backup.getMark().getRevision() == backup.getRevision();
                });
        return status.get().getMark();
    }
}
