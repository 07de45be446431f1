package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.Http;
import io.lattice.it.Needs;
import io.lattice.it.Pace;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A tenant that stores more than its quota: NOSPACE as in etcd, of that tenant alone, and how it ends.
class SpaceQuotaTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int QUOTA_BYTES = 16 << 20;
    private static final int VALUE_BYTES = 1 << 20;

    /// Lattice notices with a delay.
    private static final int PUTS_MAX = 400;

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static final String SMALL_QUOTA = "[limits]\nbackend_quota_bytes = 1000000\n";

    private static final String TENANTS =
            """
            [limits]
            backend_quota_bytes = %d
            [tenants.tenant.healing]
            space_recovery = "automatic"
            [tenants.tenant.roomy]
            backend_quota_bytes = 0
            """
                    .formatted(QUOTA_BYTES);

    @Test
    @Tag(Needs.GO)
    void fullStoreAnswersLikeAFullEtcdUntilItIsEmptiedAndDisarmed() {
        TestCluster lattice = CLUSTERS.plain("lattice", new LatticeKind(TENANTS), 1);
        TestCluster etcd = CLUSTERS.plain("etcd", new EtcdKind(false).withQuota(QUOTA_BYTES), 1);

        List<String> expected = life(etcd.client(0).channel());
        List<String> found = life(lattice.client(0).channel());

        assertThat(found).isEqualTo(expected);
        assertThat(expected)
                .contains("put: RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded");
    }

    @Test
    @Tag(Needs.GO)
    void writesThatFitEtcdsQuotaFitTheSameQuota() {
        TestCluster lattice = CLUSTERS.plain("fitting", new LatticeKind(TENANTS), 1);
        TestCluster etcd = CLUSTERS.plain("fitted", new EtcdKind(false).withQuota(QUOTA_BYTES), 1);

        long expected = sizeAfterWrites(etcd.client(0));
        long found = sizeAfterWrites(lattice.client(0));

        assertThat(found).isBetween(QUOTA_BYTES / 2L, expected);
    }

    /// Fills most of the quota with values that do not compress.
    private static long sizeAfterWrites(NodeClient client) {
        Random random = new Random(1);
        byte[] value = new byte[10_000];
        for (int i = 0; i < 110; i++) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int j = 0; j < 10; j++) {
                random.nextBytes(value);
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(ByteString.copyFromUtf8(i + "/" + j))
                        .setValue(ByteString.copyFrom(value));
            }
            var _ = client.kv(20).txn(txn.build());
        }
        var _ = client.maintenance(60).defragment(DefragmentRequest.getDefaultInstance());
        assertThat(alarms(client.channel())).isEmpty();
        return client.status().getDbSize();
    }

    /// What happens to a client that fills a store, in words.
    private static List<String> life(Channel channel) {
        List<String> seen = new ArrayList<>();
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        long revision = fill(kv);
        seen.add("put: " + answer(() -> kv.put(put("a", 10))));
        seen.add("grant: " + answer(() -> grant(channel)));
        seen.add(
                "txn with put: "
                        + answer(() ->
                                kv.txn(
                                        txn(
                                                RequestOp.newBuilder()
                                                        .setRequestPut(put("a", 10))
                                                        .build()))));
        seen.add(
                "txn with range: "
                        + answer(() ->
                                kv.txn(
                                        txn(
                                                RequestOp.newBuilder()
                                                        .setRequestRange(range("a"))
                                                        .build()))));
        seen.add("range: " + answer(() -> kv.range(range("a"))));
        seen.add("alarms: " + alarms(channel));
        seen.add(
                "errors: "
                        + maintenance
                                .status(StatusRequest.getDefaultInstance())
                                .getErrorsList()
                                .stream()
                                .map(error -> error.replaceAll("\\d+", "N").replaceAll(" +", " "))
                                .toList());
        seen.add("disarmed without room: " + disarm(channel));
        seen.add("alarm before the next write: " + comesBackAlone(channel));
        // What didn't fit into etcd before: smaller ones may.
        Await.until(
                "writes are refused again",
                LIMIT,
                () ->
                        answer(() -> kv.put(put("fill/more", VALUE_BYTES)))
                                .contains("database space exceeded"));
        long deleted = kv.deleteRange(delete("fill/")).getHeader().getRevision();
        seen.add("deletes take a revision: " + (deleted > revision));
        seen.add("compact: " + answer(() -> kv.compact(compact(deleted))));
        seen.add("put before disarming: " + answer(() -> kv.put(put("a", 10))));
        seen.add(
                "defragment: "
                        + answer(() ->
                                maintenance.defragment(DefragmentRequest.getDefaultInstance())));
        seen.add("disarmed: " + disarm(channel));
        seen.add("put after: " + answer(() -> kv.put(put("a", 10))));
        seen.add("alarms after: " + alarms(channel));
        return seen;
    }

    @Test
    void alarmIsOneTenantsAndEndsByItselfIfThePolicySaysSo() {
        TestCluster lattice = CLUSTERS.plain("healing", new LatticeKind(TENANTS), 3);
        Channel healing = TenantChannels.of(lattice, 0, "healing");
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(healing);

        fill(kv);

        assertThat(answer(() -> kv.put(put("a", 10)))).contains("database space exceeded");
        for (int node = 0; node < 3; node++) {
            assertThat(Http.get(lattice.clientUrl(node) + "/health").statusCode()).isEqualTo(200);
            for (String tenant : List.of("default", "roomy")) {
                Channel other = TenantChannels.of(lattice, node, tenant);
                assertThat(answer(() -> KVGrpc.newBlockingStub(other).put(put("a", 10))))
                        .isEqualTo("OK");
                assertThat(alarms(other)).isEmpty();
            }
        }
        long deleted = kv.deleteRange(delete("fill/")).getHeader().getRevision();
        var _ = kv.compact(compact(deleted));
        Await.until(
                "writes go on without an operator",
                LIMIT,
                () -> answer(() -> kv.put(put("a", 10))).equals("OK"),
                lattice::logTails);
        assertThat(alarms(healing)).isEmpty();
    }

    /// The text makes the estimate exceed the quota, and the flush that corrects it delays the next one.
    @Test
    void fastWritersDoNotOutrunTheMeasurement() {
        TestCluster lattice = CLUSTERS.plain("outrun", new LatticeKind(SMALL_QUOTA), 1);
        var kv = KVGrpc.newBlockingStub(lattice.client(0).channel());
        PutRequest.Builder put = PutRequest.newBuilder();
        for (int i = 0; i < 12; i++) {
            var _ =
                    kv.put(
                            put.setKey(ByteString.copyFromUtf8("text/" + i))
                                    .setValue(ByteString.copyFromUtf8("text ".repeat(20_000)))
                                    .build());
        }

        Random random = new Random(1);
        byte[] value = new byte[100_000];
        int stored = 0;
        String outcome = "OK";
        for (; outcome.equals("OK") && stored < PUTS_MAX; stored++) {
            random.nextBytes(value);
            put.setKey(ByteString.copyFromUtf8("random/" + stored))
                    .setValue(ByteString.copyFrom(value));
            outcome = answer(() -> kv.put(put.build()));
        }

        assertThat(outcome).contains("database space exceeded");
        assertThat(stored * value.length).isBetween(900_000, 1_800_000);
        lattice.close();
    }

    @Test
    void disarmingWarnsOnlyIfTheTenantIsStillFull() {
        TestCluster lattice = CLUSTERS.plain("disarmed", new LatticeKind(TENANTS), 1);
        fill(KVGrpc.newBlockingStub(lattice.client(0).channel()));

        assertThat(disarmByCommand(lattice, "default").err()).contains("exceeds its quota of 16");
        assertThat(disarmByCommand(lattice, "healing").err()).isEmpty();
        assertThat(disarmByCommand(lattice, "roomy").err()).isEmpty();
    }

    private static Command.Result disarmByCommand(TestCluster lattice, String tenant) {
        return Command.lattice(
                        LIMIT,
                        List.of("tenant", "disarm", tenant, "--endpoints=" + lattice.clientUrl(0)))
                .orThrow();
    }

    /// Puts until the store is full, and returns the revision then.
    private static long fill(KVGrpc.KVBlockingStub kv) {
        Random random = new Random(1);
        long revision = 0;
        for (int i = 0; i < PUTS_MAX; i++) {
            byte[] value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            PutRequest put =
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("fill/" + i))
                            .setValue(ByteString.copyFrom(value))
                            .build();
            try {
                revision = kv.put(put).getHeader().getRevision();
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
                assertThat(i).isGreaterThan(5);
                return revision;
            }
        }
        throw new AssertionError(PUTS_MAX + " MiB went into " + QUOTA_BYTES + " bytes");
    }

    private static String answer(Supplier<?> call) {
        try {
            var _ = call.get();
            return "OK";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + " " + e.getStatus().getDescription();
        }
    }

    private static Object grant(Channel channel) {
        return LeaseGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(100).build());
    }

    private static List<AlarmType> alarms(Channel channel) {
        return MaintenanceGrpc.newBlockingStub(channel)
                .alarm(AlarmRequest.getDefaultInstance())
                .getAlarmsList()
                .stream()
                .map(alarm -> alarm.getAlarm())
                .toList();
    }

    /// As etcdctl does it.
    private static List<AlarmType> disarm(Channel channel) {
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        List<AlarmType> disarmed = new ArrayList<>();
        for (var alarm : maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
            maintenance
                    .alarm(
                            AlarmRequest.newBuilder()
                                    .setAction(AlarmAction.DEACTIVATE)
                                    .setMemberID(alarm.getMemberID())
                                    .setAlarm(alarm.getAlarm())
                                    .build())
                    .getAlarmsList()
                    .forEach(cleared -> disarmed.add(cleared.getAlarm()));
        }
        return disarmed;
    }

    /// Lattice looks at what is stored several times a second.
    private static boolean comesBackAlone(Channel channel) {
        long began = System.nanoTime();
        boolean back = false;
        while (!back && System.nanoTime() - began < TimeUnit.SECONDS.toNanos(1)) {
            back = !alarms(channel).isEmpty();
            Pace.keep();
        }
        return back;
    }

    private static PutRequest put(String key, int bytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
    }

    private static RangeRequest range(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }

    private static DeleteRangeRequest delete(String prefix) {
        return DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8("fill0"))
                .build();
    }

    private static CompactionRequest compact(long revision) {
        return CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    }

    private static TxnRequest txn(RequestOp operation) {
        return TxnRequest.newBuilder().addSuccess(operation).build();
    }
}
