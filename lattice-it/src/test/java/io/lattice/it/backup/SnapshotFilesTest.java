package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseStatus;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.KeyspaceRestore;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Data goes from an etcd to Lattice, back to an etcd, and to what one node can save of a lost cluster. The tests go on from each other.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag(Needs.GO)
class SnapshotFilesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final long LEASE = 0x77;
    private static final String ETCDUTL = Tools.pinned("etcdutl").toString();
    private static final String READER = "anna:her word";

    private static TestCluster etcd;
    private static TestCluster lattice;

    @BeforeAll
    static void restoreOnBothNodes() throws IOException {
        etcd = CLUSTERS.plain("etcd", new EtcdKind(false), 1);
        fill(etcd.client(0), LEASE);
        addUsers(Etcdctl.of(etcd, 0));
        Path saved = save(etcd, "etcd.db");
        lattice =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                new LatticeKind(), 2, CLUSTERS.directory("lattice")));
        // A killed restore has left this on one node.
        Files.createDirectories(Path.of(data(lattice, 0), "restored.tmp", "db"));
        for (int i = 0; i < lattice.size(); i++) {
            lattice(
                            "snapshot",
                            "restore",
                            saved.toString(),
                            "--data-dir",
                            data(lattice, i),
                            "--bump-revision=0")
                    .orThrow();
            lattice.startNode(i);
        }
        lattice.awaitReady();
    }

    private static void addUsers(Etcdctl etcdctl) {
        etcdctl.run("user", "add", "root:secret").orThrow();
        etcdctl.run("user", "grant-role", "root", "root").orThrow();
        etcdctl.run("user", "add", READER).orThrow();
        etcdctl.run("role", "add", "reader").orThrow();
        etcdctl.run("role", "grant-permission", "reader", "read", "k", "l").orThrow();
        etcdctl.run("user", "grant-role", "anna", "reader").orThrow();
    }

    /// Users have their passwords and rights, once they count.
    private static void assertUsersAreKnown(Etcdctl etcdctl) {
        etcdctl.run("auth", "enable").orThrow();
        assertThat(etcdctl.run("--user", READER, "get", "k4").orThrow().out()).contains("newest");
        assertThat(etcdctl.run("--user", READER, "put", "k4", "no").err())
                .contains("permission denied");
        assertThat(etcdctl.run("--user", "anna:wrong", "get", "k4").err())
                .contains("invalid user ID or password");
        etcdctl.run("--user", "root:secret", "auth", "disable").orThrow();
    }

    private static Path save(TestCluster cluster, String name) {
        Path file = CLUSTERS.directory(name);
        Etcdctl.of(cluster, 0).run("snapshot", "save", file.toString()).orThrow();
        return file;
    }

    private static String data(TestCluster cluster, int node) {
        return cluster.node(node).directory().resolve("data").toString();
    }

    private static Command.Result lattice(String... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(arguments));
        return Command.run(LIMIT, command);
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static DeleteRangeRequest delete(String key) {
        return DeleteRangeRequest.newBuilder().setKey(put(key, "").getKey()).build();
    }

    /// History with a compaction exactly at a deletion, keys that were made again, changes that share a revision, a large value.
    private static void fill(NodeClient client, long lease) {
        var kv = client.kv(10);
        for (int i = 0; i < 40; i++) {
            kv.put(put("k" + i % 7, "value " + i));
        }
        client.grantWithKeys(lease, 5_000, "leased/" + lease + "/", 3);
        kv.deleteRange(delete("k1"));
        long compacted = kv.deleteRange(delete("k2")).getHeader().getRevision();
        kv.put(put("k1", "again"));
        kv.put(put("large", "x".repeat(100_000)));
        kv.txn(
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put("t1", "1")))
                        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("k3")))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put("t2", "2")))
                        .build());
        kv.compact(CompactionRequest.newBuilder().setRevision(compacted).setPhysical(true).build());
        kv.put(put("k4", "newest"));
    }

    /// What clients can find: keys and hashes at each revision that is left, leases with their keys.
    private static List<Object> contents(NodeClient client) {
        List<Object> found = new ArrayList<>();
        long newest = client.revision();
        long compacted = client.hashKv(0).getCompactRevision();
        found.add(compacted);
        // At the compacted one etcd answers with a hash from before.
        for (long revision = compacted + 1; revision <= newest; revision++) {
            RangeRequest all =
                    RangeRequest.newBuilder()
                            .setKey(ZERO)
                            .setRangeEnd(ZERO)
                            .setRevision(revision)
                            .build();
            found.add(client.kv(10).range(all).getKvsList());
            found.add(client.hashKv(revision).getHash());
        }
        var leases = LeaseGrpc.newBlockingStub(client.channel());
        List<Long> ids =
                leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .sorted()
                        .toList();
        for (long id : ids) {
            LeaseTimeToLiveResponse status =
                    leases.leaseTimeToLive(
                            LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
            found.add(
                    List.of(
                            id,
                            status.getGrantedTTL(),
                            status.getKeysList().stream()
                                    .map(ByteString::toStringUtf8)
                                    .sorted()
                                    .toList()));
        }
        return found;
    }

    @Test
    @Order(1)
    void latticeHasWhatEtcdHad() {
        List<Object> expected = contents(etcd.client(0));

        assertThat(expected.toString()).contains("leased/");
        assertThat(contents(lattice.client(0))).isEqualTo(expected);
        assertThat(contents(lattice.client(1))).isEqualTo(expected);
        assertUsersAreKnown(Etcdctl.of(lattice, 0));
    }

    @Test
    @Order(2)
    void etcdGetsItBackWithWhatWasWrittenSince() throws IOException {
        fill(lattice.client(1), LEASE + 1);
        // As in etcd, a snapshot has only what its member has applied. This read waits for that.
        assertThat(lattice.client(0).revision()).isEqualTo(lattice.client(1).revision());
        Path saved = save(lattice, "lattice.db");
        String status = run(ETCDUTL, "snapshot", "status", saved.toString()).out();
        TestCluster back = restoredEtcd("back", saved);

        assertThat(lattice("snapshot", "status", saved.toString()).orThrow().out())
                .isEqualTo(status);
        assertThat(contents(back.client(0))).isEqualTo(contents(lattice.client(0)));
        assertUsersAreKnown(Etcdctl.of(back, 0));
        assertThat(buckets(saved)).isEqualTo(buckets(CLUSTERS.directory("etcd.db")));
    }

    @Test
    @Order(6)
    void etcdServesASnapshotWithACatalogAndKeepsIt() throws IOException {
        Path store = CLUSTERS.directory("carrying");
        Path saved = CLUSTERS.directory("carrying.db");
        try (SnapshotFile file = SnapshotFile.open(CLUSTERS.directory("etcd.db"))) {
            KeyspaceRestore.run(file, store, 1, 0);
        }
        try (StateStore state = StateStore.open(store, StoreOptions.defaults());
                ReadView view = state.view();
                OutputStream out = Files.newOutputStream(saved)) {
            new KeyspaceSnapshot(view, 1, "3.7.0", () -> {})
                    .carrying(Map.of("access", "{}"))
                    .writeFile(out);
        }

        TestCluster restored = restoredEtcd("with-catalog", saved);
        Etcdctl.of(restored, 0).run("defrag").orThrow();

        assertThat(Etcdctl.of(restored, 0).run("get", "k4").orThrow().out()).contains("newest");
        try (SnapshotFile again = SnapshotFile.open(save(restored, "kept.db"))) {
            assertThat(again.catalog()).containsOnlyKeys("access");
        }
    }

    /// The buckets that bbolt finds in a copy of a snapshot, which it checks and empties.
    private static List<String> buckets(Path snapshot) throws IOException {
        Path copy = Files.copy(snapshot, Path.of(snapshot + ".copy"));
        return run(Tools.pinned("boltcheck").toString(), copy.toString())
                .out()
                .lines()
                .map(line -> line.split(" ")[1])
                .toList();
    }

    private static TestCluster restoredEtcd(String name, Path saved, String... flags) {
        TestCluster restored =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(new EtcdKind(false), 1, CLUSTERS.directory(name)));
        NodeSpec node = restored.node(0);
        String peer = "http://%s:%d".formatted(node.host(), node.raftPort());
        List<String> command =
                new ArrayList<>(
                        List.of(
                                ETCDUTL,
                                "snapshot",
                                "restore",
                                saved.toString(),
                                "--data-dir=" + data(restored, 0),
                                "--name=" + node.name(),
                                "--initial-cluster=" + node.name() + "=" + peer,
                                "--initial-advertise-peer-urls=" + peer));
        command.addAll(List.of(flags));
        run(command.toArray(String[]::new));
        restored.startNode(0);
        restored.awaitReady();
        return restored;
    }

    private static Command.Result run(String... command) {
        return Command.run(LIMIT, List.of(command)).orThrow();
    }

    @Test
    @Order(3)
    @Tag("faults")
    void oneNodeIsEnoughForANewCluster() {
        RangeRequest all = RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();
        RangeResponse before = lattice.client(0).kv(10).range(all);
        lattice.takeAllDown();
        lattice.wipe(1);
        Path directory = lattice.node(0).directory();
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "start",
                        "--force-new-cluster",
                        "--config",
                        directory.resolve("lattice.toml").toString()));

        try (ServerProcess alone =
                ServerProcess.start("forced", command, Map.of(), directory.resolve("forced.log"))) {
            lattice.startNode(1);
            lattice.awaitReady(1);
            RangeResponse after = lattice.client(1).kv(10).range(all);
            assertThat(after.getKvsList()).isEqualTo(before.getKvsList());
            assertThat(after.getHeader().getRevision())
                    .isEqualTo(before.getHeader().getRevision() + 1_000_000_000);
            lattice.client(1).kv(10).put(put("after", "1"));
            assertThat(alone.isAlive()).isTrue();

            Command.Result again =
                    lattice(
                            command.subList(command.size() - 4, command.size())
                                    .toArray(String[]::new));
            assertThat(again.exit()).isEqualTo(1);
            assertThat(again.err()).contains("is in use by another process");
        }
    }

    @Test
    @Order(4)
    void badFilesAreRefusedAndLeaveNothing() throws IOException {
        byte[] good = Files.readAllBytes(CLUSTERS.directory("etcd.db"));
        Path bad = CLUSTERS.directory("bad.db");
        Path target = CLUSTERS.directory("never");
        good[good.length / 2] ^= 1;
        Files.write(bad, good);

        Command.Result refused =
                lattice("snapshot", "restore", bad.toString(), "--data-dir", target.toString());

        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.err()).contains(bad + " is damaged", "SHA-256");
        assertThat(target).doesNotExist();
    }

    /// For clusters whose clients have seen more than the snapshot: what they cached is compacted.
    @Test
    @Order(5)
    void revisionsGoOnWhereEtcdutlLetsThemGoOn() {
        Path saved = CLUSTERS.directory("etcd.db");
        String[] flags = {"--bump-revision=1000000", "--mark-compacted"};
        TestCluster expected = restoredEtcd("bumped-etcd", saved, flags);
        TestCluster bumped =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                new LatticeKind(), 1, CLUSTERS.directory("bumped-lattice")));
        lattice(
                        "snapshot",
                        "restore",
                        saved.toString(),
                        "--data-dir",
                        data(bumped, 0),
                        flags[0],
                        flags[1])
                .orThrow();
        bumped.startNode(0);
        bumped.awaitReady();

        List<String> seen = sinceBumped(expected);
        assertThat(seen.getLast()).contains("required revision has been compacted");
        assertThat(sinceBumped(bumped)).isEqualTo(seen);
    }

    private static List<String> sinceBumped(TestCluster cluster) {
        Etcdctl etcdctl = Etcdctl.of(cluster, 0);
        long newest = cluster.client(0).revision();
        etcdctl.run("put", "k4", "after").orThrow();
        return List.of(
                "newest " + newest,
                "compacted " + cluster.client(0).hashKv(0).getCompactRevision(),
                "then " + cluster.client(0).revision(),
                etcdctl.run("get", "k", "l", "--write-out=fields")
                        .orThrow()
                        .out()
                        .replaceAll("(?m)^\"(ClusterID|MemberID|RaftTerm)\".*$", ""),
                // As a client that watched before the restore goes on.
                refusal(etcdctl.run("watch", "k4", "--rev=2")),
                refusal(etcdctl.run("watch", "k4", "--rev=" + (newest - 1))),
                refusal(etcdctl.run("get", "k4", "--rev=" + (newest - 1))));
    }

    private static String refusal(Command.Result result) {
        return result.err().replaceAll(".*(etcdserver: .*)", "$1");
    }
}
