package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Pace;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `lattice migrate` between a real etcd with mutual TLS and Lattice.
@Tag("faults")
class MigrateTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final long LEASE = 0x77;
    private static final int KEYS = 50;

    @Test
    void anEtcdInUseIsCopiedThoughTheCommandIsKilledAndHistoryCompacted() throws Exception {
        TestCluster old = CLUSTERS.secure("old", new EtcdKind(false), 1);
        TestCluster fresh = CLUSTERS.plain("fresh", new LatticeKind(), 1);
        old.client(0).grantWithKeys(LEASE, 600, "leased/", 5);
        Load load = new Load(old.client(0));
        Await.until("keys are there", LIMIT, () -> load.rounds > KEYS);

        try (ServerProcess first = migrate(old, fresh, "first")) {
            awaitTold(first, "copied: ");
            int before = load.rounds;
            Await.until("the client goes on", LIMIT, () -> load.rounds > before + KEYS);
            first.kill();
        }
        Etcdctl.of(old, 0).run("compact", String.valueOf(old.client(0).revision())).orThrow();
        try (ServerProcess second = migrate(old, fresh, "second")) {
            awaitTold(second, "copied: ");
            load.end();
            awaitTold(second, "in sync at revision " + old.client(0).revision());

            assertThat(contents(fresh.client(0))).isEqualTo(contents(old.client(0)));
            String seen = "--rev=" + old.client(0).revision();
            assertThat(Etcdctl.of(fresh, 0).run("get", "k", seen).err())
                    .contains("has been compacted");
            assertThat(
                            Etcdctl.of(fresh, 0)
                                    .run("lease", "timetolive", Long.toHexString(LEASE))
                                    .orThrow()
                                    .out())
                    .contains("granted with TTL(600s)");

            var _ = fresh.client(0).kv(10).put(put("in-use"));
            var _ = old.client(0).kv(10).put(put("later"));
            assertThat(second.awaitExit(LIMIT)).isEqualTo(1);
            assertThat(second.logText()).contains("another client wrote the key \"in-use\"");
        }

        Command.Result refused = run(old, fresh, "--once");
        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.err()).contains("--overwrite");
        assertThat(contents(fresh.client(0))).containsKey("in-use");

        run(old, fresh, "--once", "--overwrite").orThrow();
        assertThat(contents(fresh.client(0))).isEqualTo(contents(old.client(0)));
    }

    @Test
    void aTargetWhoseRevisionCannotBeRaisedIsRefusedUnlessThatIsAccepted() {
        TestCluster old = CLUSTERS.secure("source", new EtcdKind(false), 1);
        TestCluster fresh = CLUSTERS.plain("target", new EtcdKind(false), 1);
        var _ = old.client(0).kv(10).put(put("key"));

        assertThat(run(old, fresh, "--once").err()).contains("add --bump-revision 0");
        assertThat(fresh.client(0).revision()).isEqualTo(1);

        run(old, fresh, "--once", "--bump-revision=0").orThrow();
        assertThat(contents(fresh.client(0))).isEqualTo(contents(old.client(0)));
    }

    private static void awaitTold(ServerProcess command, String text) {
        Await.until(
                "the command tells: " + text,
                LIMIT,
                () -> command.logText().contains(text),
                () -> command.logTail(20));
    }

    private static ServerProcess migrate(TestCluster old, TestCluster fresh, String name) {
        return ServerProcess.start(
                "migrate", command(old, fresh), Map.of(), CLUSTERS.directory(name + ".log"));
    }

    private static Command.Result run(TestCluster old, TestCluster fresh, String... options) {
        List<String> command = command(old, fresh);
        command.addAll(List.of(options));
        return Command.run(LIMIT, command);
    }

    private static List<String> command(TestCluster old, TestCluster fresh) {
        TestCertificates tls = Objects.requireNonNull(old.tls());
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "migrate",
                        "--from=" + old.clientUrl(0),
                        "--from-cacert=" + tls.ca(),
                        "--from-cert=" + tls.clientCertificate(),
                        "--from-key=" + tls.clientKey(),
                        "--to=" + fresh.clientUrl(0)));
        return command;
    }

    /// Values and leases by key, without what the command itself has put.
    private static Map<String, String> contents(NodeClient client) {
        Map<String, String> contents = new TreeMap<>();
        for (KeyValue key :
                client.kv(10)
                        .range(RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build())
                        .getKvsList()) {
            contents.put(
                    key.getKey().toStringUtf8(),
                    key.getValue().toStringUtf8() + " " + key.getLease());
        }
        contents.remove("lattice/migrated-from");
        return contents;
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("value of " + key))
                .build();
    }

    /// One client that puts two keys at once, and deletes the one before last.
    private static final class Load {
        private final NodeClient client;
        private final Thread thread;
        private volatile int rounds;
        private volatile boolean over;

        Load(NodeClient client) {
            this.client = client;
            this.thread = Thread.ofPlatform().daemon().start(this::run);
        }

        private void run() {
            for (int i = 0; !over; i++) {
                var _ =
                        client.kv(10)
                                .txn(
                                        TxnRequest.newBuilder()
                                                .addSuccess(
                                                        RequestOp.newBuilder()
                                                                .setRequestPut(put("a/" + i)))
                                                .addSuccess(
                                                        RequestOp.newBuilder()
                                                                .setRequestPut(put("b/" + i)))
                                                .build());
                var _ =
                        client.kv(10)
                                .deleteRange(
                                        DeleteRangeRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8("a/" + (i - 2)))
                                                .build());
                rounds = i;
                Pace.keep();
            }
        }

        void end() throws InterruptedException {
            over = true;
            thread.join();
        }
    }
}
