package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.CommitSeed;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeAsEtcd;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A real node that comes back from a kill with one harmed file, while clients use all nodes. Without options, the seed
/// chooses a few cases. `scripts/try-repair --files` plays them all, and prints their times.
@Tag("faults")
@OwnProcesses(nodes = RejoinTest.VICTIM)
class RejoinTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    static final int VICTIM = 0;
    private static final int HEALTHY = 2;
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final long SEED = CommitSeed.of("rejoin");

    /// The cases whose names contain a match are played. If it is absent, the seed chooses.
    private static final String ONLY = System.getProperty("lattice.repair.only");

    private static final String TERM_FILE = "wal/ID/current/raft-meta";
    private static final String OPEN_SEGMENT = "wal/ID/current/log_inprogress_N";

    /// Fewer renames than a rejoin has.
    private static final int RENAMES_MIN = 12;

    private TestCluster cluster;

    private record Case(String program, boolean leads, String kind, NodeFiles.Harm harm) {
        @Override
        public String toString() {
            return "%s %s %s %s".formatted(program, leads ? "leader" : "follower", kind, harm);
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private static boolean isChosen(Object name) {
        return Pattern.compile(ONLY).matcher(name.toString()).find();
    }

    @Test
    void eachFileOfLatticeStart() throws Exception {
        cluster = CLUSTERS.plain("lattice", new LatticeKind(), 3);

        playFiles("lattice", "log_N-N");
    }

    @Test
    void eachFileOfBinEtcd() throws Exception {
        cluster = CLUSTERS.plain("etcd", new LatticeAsEtcd(), 3);

        playFiles("etcd", "initial-cluster-token");
    }

    /// Plays the flip of one kind of file, and a case that the seed chooses.
    private void playFiles(String program, String always) throws Exception {
        prepare();
        List<Case> cases = new ArrayList<>();
        for (String kind : files(VICTIM).kinds()) {
            for (NodeFiles.Harm harm : files(VICTIM).harmsOf(kind)) {
                cases.add(new Case(program, false, kind, harm));
                cases.add(new Case(program, true, kind, harm));
            }
        }
        assertThat(cases).map(Case::toString).anyMatch(name -> name.contains("log_N-N"));
        Collections.shuffle(cases, new Random(SEED));
        Case fixed =
                cases.stream()
                        .filter(each -> each.toString().endsWith(always + " FLIP"))
                        .findFirst()
                        .orElseThrow();
        for (Case each :
                ONLY == null
                        ? List.of(fixed, cases.getFirst())
                        : cases.stream().filter(RejoinTest::isChosen).toList()) {
            play(
                    each,
                    each.leads(),
                    () -> {
                        Path harmed = files(VICTIM).harm(each.kind(), each.harm());
                        cluster.startNode(VICTIM);
                        if (each.kind().endsWith("db/N.sst")) {
                            await(
                                    "the table is replaced",
                                    () ->
                                            files(VICTIM).has("repaired")
                                                    || (each.harm() == NodeFiles.Harm.FLIP
                                                            && Files.notExists(harmed)));
                        }
                    });
        }
    }

    @Test
    void aMemberWhoseLogIsDeletedWhileItRunsExitsAndRejoins() throws IOException {
        cluster = CLUSTERS.plain("running", new LatticeKind(), 3);
        put(VICTIM, "first");

        var _ = files(VICTIM).harm(OPEN_SEGMENT, NodeFiles.Harm.DELETE);
        put(VICTIM, "second");

        assertThat(cluster.process(VICTIM).awaitExit(LIMIT)).isEqualTo(70);
        Clusters.restartEnded(cluster);
        await("the rejoin is over", () -> hasRejoined(VICTIM));
    }

    @Test
    void aKillAtEachStepOfTheRejoin() throws Exception {
        DiskFaults disk = DiskFaults.create(CLUSTERS.directory("library"));
        cluster = CLUSTERS.plain("kills", new LatticeKind("", disk), 3);
        if (ONLY == null) {
            assertThat(
                            killAt(
                                    disk,
                                    DiskFaults.Operation.RENAME,
                                    "*",
                                    1 + new Random(SEED).nextInt(RENAMES_MIN)))
                    .isTrue();
        } else if (isChosen("kill")) {
            int renames = 0;
            while (killAt(disk, DiskFaults.Operation.RENAME, "*", renames + 1)) {
                renames++;
            }
            assertThat(renames).isGreaterThanOrEqualTo(RENAMES_MIN);
            for (String deleted : List.of("*/wal/left/*", "*/data/left/*.sst", "*/RECORD")) {
                assertThat(killAt(disk, DiskFaults.Operation.UNLINK, deleted, 1)).isTrue();
            }
        }
    }

    /// Returns false if the rejoin has ended before that operation.
    private boolean killAt(
            DiskFaults disk, DiskFaults.Operation operation, String files, int number)
            throws Exception {
        boolean[] reached = {false};
        play(
                "kill at %s %d of %s".formatted(operation, number, files),
                number % 2 == 0,
                () -> {
                    var _ =
                            files(VICTIM)
                                    .harm(
                                            number % 3 == 0 ? TERM_FILE : OPEN_SEGMENT,
                                            NodeFiles.Harm.FLIP);
                    disk.inject(
                            cluster.node(VICTIM), DiskFaults.Mode.HANG, operation, number, files);
                    cluster.startNode(VICTIM);
                    await(
                            "the step is reached, or the rejoin is over",
                            () -> {
                                reached[0] = !disk.journal(cluster.node(VICTIM)).isEmpty();
                                return reached[0] || hasRejoined(VICTIM);
                            });
                    if (reached[0]) {
                        cluster.kill(VICTIM);
                    }
                    disk.heal(cluster.node(VICTIM));
                    if (reached[0]) {
                        cluster.startNode(VICTIM);
                    }
                    await("the former files are deleted", () -> hasRejoined(VICTIM));
                });
        return reached[0];
    }

    private boolean hasRejoined(int node) throws IOException {
        return files(node).has("repaired") && !files(node).has("RECORD");
    }

    /// Gives the victim each kind of file: a checkpoint, tables, and both kinds of log segment.
    private void prepare() throws IOException {
        if (files(VICTIM).kinds().stream().noneMatch(kind -> kind.endsWith("log_N-N"))) {
            cluster.terminate(VICTIM);
            Clusters.restartEnded(cluster);
        }
        put(VICTIM, "prepared");
        var _ =
                cluster.client(VICTIM)
                        .maintenance(60)
                        .defragment(DefragmentRequest.getDefaultInstance());
    }

    /// Kills the victim under load, and checks the cluster after a step has harmed and started it.
    private void play(Object name, boolean leads, Step harm) throws Exception {
        System.out.println("repair: playing " + name);
        if (leads && files(VICTIM).has("repaired")) {
            // A repaired node would give the leadership away.
            cluster.terminate(VICTIM);
            files(VICTIM).forgetRepair();
            Clusters.restartEnded(cluster);
        }
        prepare();
        cluster.makeLeader(leads ? VICTIM : HEALTHY);
        CheckedLoad load = CheckedLoad.start(cluster, HEALTHY, LIMIT);
        long revision = cluster.client(HEALTHY).revision();
        await("the clients write", () -> cluster.client(VICTIM).revision() > revision + 20);
        cluster.kill(VICTIM);
        files(VICTIM).forgetRepair();
        long beganNanos = System.nanoTime();

        harm.run();

        cluster.awaitReady(VICTIM);
        CheckedLoad.awaitServingThemselves(cluster, LIMIT);
        Duration taken = Duration.ofNanos(System.nanoTime() - beganNanos);
        await("the former files are deleted", () -> !files(VICTIM).has("RECORD"));
        load.stop();
        System.out.printf(
                "repair: %s: served %.1f s after the start, with %d writes%n",
                name, taken.toMillis() / 1000.0, load.assertSameData());
    }

    @Test
    @OwnProcesses(nodes = {0, 1})
    void twoDamagedLogsWaitUntilOneIsIntactAndASecondDamageAsksForANewDisk() throws IOException {
        cluster = CLUSTERS.plain("two", new LatticeKind(), 3);
        cluster.makeLeader(0);
        cluster.takeDown(2);
        put(0, "only on two");
        cluster.kill(0);
        cluster.kill(1);
        var _ = files(0).harm(OPEN_SEGMENT, NodeFiles.Harm.FLIP);
        var _ = files(1).harm(TERM_FILE, NodeFiles.Harm.FLIP);

        List.of(2, 1, 0).forEach(cluster::startNode);

        for (int node : List.of(0, 1)) {
            assertRefused(node, "no leader of group g1 confirms");
        }
        assertThat(recover(0)).contains("--without n1,n2").doesNotContain("Force", "without data");
        var _ = files(1).harm(TERM_FILE, NodeFiles.Harm.FLIP);
        Clusters.restartEnded(cluster);
        for (int node = 0; node < cluster.size(); node++) {
            RangeRequest range =
                    RangeRequest.newBuilder().setKey(copyFromUtf8("only on two")).build();
            assertThat(cluster.client(node).kv(30).range(range).getCount()).isEqualTo(1);
        }

        await("the rejoin is over", () -> hasRejoined(0));
        cluster.kill(0);
        var _ = files(0).harm(TERM_FILE, NodeFiles.Harm.DELETE);
        cluster.startNode(0);
        assertRefused(0, "less than a day earlier");
    }

    @Test
    void aNodeKeepsItsFilesIfTheOthersRunOnOtherData() throws IOException {
        cluster = CLUSTERS.plain("other", new LatticeKind(), 3);
        put(0, "key");
        cluster.takeAllDown();
        Path image = CLUSTERS.directory("image");
        Command.run(
                        LIMIT,
                        List.of(
                                "cp",
                                "-a",
                                cluster.node(0).directory().toString(),
                                image.toString()))
                .orThrow();
        List.of(0, 1, 2).forEach(cluster::wipe);
        cluster.startAll();
        cluster.terminate(0);
        cluster.wipe(0);
        for (Path store : cluster.node(0).stores()) {
            FileTrees.moveOver(image.resolve(store.getFileName()), store);
        }
        var _ = files(0).harm(OPEN_SEGMENT, NodeFiles.Harm.FLIP);

        cluster.startNode(0);

        assertRefused(0, "run on other data");
    }

    @Test
    void aNodeRejoinsAllItsGroupsUnlessOneOfThemNeedsIt() throws IOException {
        GrownCluster grown = GrownCluster.start(CLUSTERS, "groups", 3, 3, "");
        cluster = grown.cluster();
        grown.createGroup("g2", 0, 1);
        grown.createTenant("shop", "g2");
        grown.put(0, "shop", "key", "value");
        assertThat(grown.lattice("node", "ok-to-stop", "n1").out())
                .contains("Do not stop node n1.", "Group g2 needs 2 of its 2 voters");
        assertThat(grown.lattice("node", "ok-to-stop", "n9").exit()).isEqualTo(2);
        cluster.kill(0);
        var _ = files(0).harm(TERM_FILE, NodeFiles.Harm.FLIP);
        cluster.startNode(0);
        assertRefused(0, "group g2 has no majority without it");

        var _ = files(0).harm(TERM_FILE, NodeFiles.Harm.FLIP);
        Clusters.restartEnded(cluster);
        grown.lattice("group", "set", "g2", "--nodes=n1,n2,n3").orThrow();
        grown.lattice("node", "ok-to-stop", "n1", "--wait=60s").orThrow();
        grown.awaitGroups();
        cluster.kill(0);
        assertThat(grown.lattice("node", "ok-to-stop", "n2").out())
                .contains("Do not stop node n2.");
        var _ = files(0).harm(TERM_FILE, NodeFiles.Harm.FLIP);
        assertThat(recover(0)).contains("Choice 1: Start n1.");
        cluster.startNode(0);

        grown.lattice("node", "ok-to-stop", "n2", "--wait=80s").orThrow();
        await("the rejoin is over", () -> hasRejoined(0));
        cluster.takeDown(1);
        grown.await("n1 votes in g2", () -> grown.get(0, "shop", "key").equals("value"));
    }

    @Test
    void aSingleNodeLosesNothingIfItsFilesAreDeletedWhileItRuns() throws IOException {
        cluster = CLUSTERS.plain("single", new LatticeKind(), 1);
        put(0, "first");
        var _ = files(0).harm("groups/ID", NodeFiles.Harm.DELETE);
        await(
                "the store is repaired",
                () -> files(0).has("repaired") || !cluster.process(0).isAlive());
        assertThat(cluster.process(0).isAlive()).isTrue();
        put(0, "second");

        var _ = files(0).harm(OPEN_SEGMENT, NodeFiles.Harm.DELETE);
        put(0, "third");
        assertThat(cluster.process(0).awaitExit(LIMIT)).isEqualTo(70);
        cluster.startAll();
        put(0, "fourth");

        var _ = files(0).harm("wal/ID", NodeFiles.Harm.DELETE);
        assertThat(cluster.process(0).awaitExit(LIMIT)).isEqualTo(70);
        String config = "--config=" + cluster.node(0).config();
        assertThat(Command.lattice(LIMIT, List.of("force", config)).err())
                .contains("is gone", "was not forced");
        assertThat(recover(0))
                .contains("read only in part", "--without n1")
                .doesNotContain("Choice");
        assertThat(Command.lattice(LIMIT, List.of("recover", "--without=n1", config)).out())
                .contains("lattice force --allow-corrupt");
        Command.lattice(LIMIT, List.of("force", "--allow-corrupt", config)).orThrow();
        cluster.startAll();
        RangeRequest all =
                RangeRequest.newBuilder()
                        .setKey(copyFromUtf8("a"))
                        .setRangeEnd(copyFromUtf8("z"))
                        .build();
        assertThat(cluster.client(0).kv(30).range(all).getCount()).isEqualTo(4);
    }

    private void assertRefused(int node, String reason) throws IOException {
        assertThat(cluster.process(node).awaitExit(LIMIT)).isEqualTo(1);
        assertThat(cluster.process(node).logText().lines().toList().getLast())
                .contains("does not rejoin by itself", reason);
        assertThat(files(node).has("RECORD")).isFalse();
    }

    private String recover(int node) {
        return Command.lattice(LIMIT, List.of("recover", "--config=" + cluster.node(node).config()))
                .orThrow()
                .out();
    }

    private NodeFiles files(int node) {
        return new NodeFiles(cluster.node(node).stores());
    }

    private void put(int node, String key) {
        PutRequest request = PutRequest.newBuilder().setKey(copyFromUtf8(key)).build();
        await("the write succeeds", () -> cluster.client(node).kv(10).put(request).hasHeader());
    }

    private void await(String what, Callable<Boolean> condition) {
        Await.until(what, LIMIT, condition, cluster::logTails);
    }
}
