package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NamespaceNetwork;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Real nodes of which one is sick, seen by clients that know only that node.
@Tag("faults")
@OwnProcesses
class SickNodeTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(45);
    private static final int NAMESPACES = 65;
    private static final long HOLDER = 1;
    private static final long WAITER = 2;

    /// A busy test machine makes no healthy node sick within this patience.
    static final String PATIENT =
            "[raft]\nelection_timeout_min_ms = 1500\nelection_timeout_max_ms = 2500\n";

    /// A node that is cut from the leader depends on one member, whose first relayed calls load many classes.
    private static final String MORE_PATIENT =
            "[raft]\nelection_timeout_min_ms = 2750\nelection_timeout_max_ms = 3500\n";

    private TestCluster cluster;

    @Test
    void aLeaderWhoseDiskHangsHandsOverAndKeepsItsClients() throws Exception {
        cluster =
                CLUSTERS.plain(
                        "hung",
                        new LatticeKind(PATIENT, DiskFaults.create(CLUSTERS.directory("faults"))),
                        3);
        int sick = cluster.awaitLeader();

        assertClientsOutlast(
                sick, (sick + 1) % 3, () -> cluster.breakLogDisk(sick, DiskFaults.Mode.HANG));

        String finding = "n%d is sick: its disk takes".formatted(sick + 1);
        assertThat(status())
                .contains(finding, "It has given up leadership. It relays its clients to", "SICK");
        assertThat(cluster.process(sick).logText()).contains(finding);
        assertThat(metrics(sick)).contains("lattice_node_sick{cause=\"slow_disk\"} 1");

        cluster.healDisks(sick);
        awaitServingItself(sick);
    }

    @Test
    void aFollowerThatIsCutFromTheLeaderKeepsItsClientsAndNeverShowsThemOlderData()
            throws Exception {
        NamespaceNetwork network = NamespaceNetwork.create(NAMESPACES, 3);
        cluster =
                CLUSTERS.start(
                        new TestCluster.Plan(
                                new LatticeKind(MORE_PATIENT),
                                3,
                                CLUSTERS.directory("cut"),
                                true,
                                0,
                                network));
        int leader = cluster.awaitLeader();
        int sick = (leader + 1) % 3;

        var moved = assertClientsOutlast(sick, leader, () -> network.cut(sick, leader));

        network.heal();
        awaitServingItself(sick);
        network.cut(sick, leader);
        long shown = put(leader, "own");
        assertThat(moved.next().getEvents(0).getKv().getModRevision()).isEqualTo(shown);
        assertThat(get(sick, "own").getKvs(0).getModRevision())
                .as("a read after an event of the watch that has stayed with the other member")
                .isEqualTo(shown);

        long relayed = get(sick, "own").getHeader().getRevision();
        assertThat(hashKv(sick, 0).getHeader().getRevision()).isLessThan(relayed);
        assertThatThrownBy(() -> hashKv(sick, relayed)).hasMessageContaining("DEADLINE_EXCEEDED");

        long recoveries = recoveries(sick);
        network.cutFromPeers(sick);
        Await.until(
                "the node counts as down",
                LIMIT,
                () -> recoveries(sick) > recoveries,
                cluster::logTails);
        assertThatThrownBy(() -> cluster.client(sick).kv(2).range(serializable("own")))
                .hasMessageContaining("DEADLINE_EXCEEDED");

        network.heal();
        awaitServingItself(sick);
    }

    @Test
    void aNodeThatAvoidsLeadershipGivesItBack() throws Exception {
        cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                new LatticeKind(PATIENT), 3, CLUSTERS.directory("avoids")));
        for (int node : List.of(0, 1)) {
            Path config = cluster.node(node).config();
            Files.writeString(
                    config,
                    Files.readString(config).replace("[raft]", "[raft]\navoid_leadership = true"));
        }
        cluster.startAll();
        Await.until(
                "the willing node leads",
                LIMIT,
                () -> cluster.leaderOrMinus1() == 2,
                cluster::logTails);

        cluster.kill(2);
        assertThat(cluster.awaitLeader()).isNotEqualTo(2);

        cluster.startNode(2);
        Await.until(
                "it leads again", LIMIT, () -> cluster.leaderOrMinus1() == 2, cluster::logTails);
    }

    @Test
    void aKilledLeaderIsReplacedBeforeTheElectionTimeout() {
        cluster = CLUSTERS.plain("killed", new LatticeKind(PATIENT), 3);
        cluster.awaitReady();

        cluster.killLeader();

        awaitLog(cluster.awaitLeader(), "standing for election, because the port of the leader");
    }

    /// Returns a watch of the key `own` that has moved.
    private OpenStream<WatchRequest, WatchResponse> assertClientsOutlast(
            int sick, int healthy, Runnable fault) throws Exception {
        Channel channel = cluster.client(sick).channel();
        LockGrpc.LockBlockingStub locks =
                LockGrpc.newBlockingStub(channel).withDeadlineAfter(LIMIT);
        for (long lease : List.of(HOLDER, WAITER)) {
            LeaseGrpc.newBlockingStub(channel)
                    .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(300).build());
        }
        ByteString held = locks.lock(lock(HOLDER)).getKey();
        Future<LockResponse> waiting = LockGrpc.newFutureStub(channel).lock(lock(WAITER));
        Await.until("the waiter is queued", LIMIT, () -> get(sick, "lock/2").getCount() == 1);
        var place = get(sick, "lock/2").getKvs(0);
        var keepalives = new OpenStream<>(LeaseGrpc.newStub(channel)::leaseKeepAlive);
        LeaseKeepAliveRequest renewal = LeaseKeepAliveRequest.newBuilder().setID(HOLDER).build();
        keepalives.ask(renewal);
        var watches = new OpenStream<>(WatchGrpc.newStub(channel)::watch);
        watches.ask(create(watch("w").setRangeEnd(copyFromUtf8("\0")).setPrevKv(true)));
        watches.ask(create(watch("w1").addFilters(WatchCreateRequest.FilterType.NOPUT)));
        var halfClosed = new OpenStream<>(WatchGrpc.newStub(channel)::watch);
        halfClosed.ask(create(watch("own")));
        halfClosed.requests.onCompleted();
        long before = put(healthy, "w1");
        assertThat(watches.next().getEvents(0).getKv().getModRevision()).isEqualTo(before);

        fault.run();
        keepalives.requests.onNext(renewal);
        Await.until("the others write", LIMIT, () -> put(healthy, "a") > 0, cluster::logTails);
        long during = put(healthy, "w1");

        assertThat(
                        cluster.client(sick)
                                .kv(30)
                                .range(RangeRequest.newBuilder().setKey(held).build())
                                .getHeader()
                                .getRevision())
                .isGreaterThanOrEqualTo(during);
        assertThat(keepalives.next().getTTL()).isPositive();
        assertThat(keepalives.ask(renewal).getTTL()).isPositive();
        WatchResponse resumed = watches.next();
        assertThat(resumed.getWatchId()).isZero();
        assertThat(resumed.getEventsList())
                .map(event -> event.getKv().getModRevision())
                .containsExactly(during);
        assertThat(resumed.getEvents(0).getPrevKv().getModRevision()).isEqualTo(before);
        assertThat(watches.ask(create(watch("b"))).getWatchId()).isEqualTo(2);
        long own = put(sick, "own");
        assertThat(get(sick, "own").getKvs(0).getModRevision()).isEqualTo(own);
        assertThat(halfClosed.next().getEvents(0).getKv().getModRevision()).isEqualTo(own);
        assertThat(waiting).isNotDone();
        locks.unlock(UnlockRequest.newBuilder().setKey(held).build());
        assertThat(waiting.get(1, TimeUnit.MINUTES).getKey()).isEqualTo(place.getKey());
        assertThat(get(sick, "lock/2").getKvsList()).containsExactly(place);
        return halfClosed;
    }

    private void awaitServingItself(int node) {
        long id = cluster.client(node).status().getHeader().getMemberId();
        Await.until(
                "the node serves its clients again",
                LIMIT,
                () -> get(node, "own").getHeader().getMemberId() == id,
                cluster::logTails);
        assertThat(get(node, "own").getCount()).isOne();
    }

    private long recoveries(int node) {
        return cluster.process(node)
                .logText()
                .lines()
                .filter(line -> line.contains("no longer counts as sick"))
                .count();
    }

    private void awaitLog(int node, String text) {
        Await.until(
                "the node logs: " + text,
                LIMIT,
                () -> cluster.process(node).logText().contains(text),
                cluster::logTails);
    }

    private String status() {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("status", "--endpoints=" + cluster.endpoints()));
        return Command.run(LIMIT, command).out().replaceAll("\\s+", " ");
    }

    private String metrics(int node) throws IOException {
        try (InputStream page =
                URI.create(cluster.clientUrl(node) + "/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private long put(int node, String key) {
        return cluster.client(node)
                .kv(30)
                .put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).build())
                .getHeader()
                .getRevision();
    }

    private RangeResponse get(int node, String key) {
        return cluster.client(node).kv(10).range(serializable(key));
    }

    private HashKVResponse hashKv(int node, long revision) {
        return MaintenanceGrpc.newBlockingStub(cluster.client(node).channel())
                .withDeadlineAfter(Duration.ofSeconds(4))
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    private static RangeRequest serializable(String key) {
        return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).setSerializable(true).build();
    }

    private static LockRequest lock(long lease) {
        return LockRequest.newBuilder().setName(copyFromUtf8("lock")).setLease(lease).build();
    }

    private static WatchCreateRequest.Builder watch(String key) {
        return WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
    }

    private static WatchRequest create(WatchCreateRequest.Builder watch) {
        return WatchRequest.newBuilder().setCreateRequest(watch).build();
    }
}
