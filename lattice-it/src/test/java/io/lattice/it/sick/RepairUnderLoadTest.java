package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.CommitSeed;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.MixedReleases;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Damages the stores of real nodes while clients write, read, watch and renew leases through each node.
/// Without options, the seed chooses two cases. `scripts/try-repair` plays them all, and prints their times.
@Tag("faults")
@OwnProcesses
class RepairUnderLoadTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final long SEED = CommitSeed.of("repair under load");
    private static final int MEMBERS = Integer.getInteger("lattice.repair.members", 3);
    private static final int MEGABYTES = Integer.getInteger("lattice.repair.megabytes", 4);

    /// The cases whose names contain a match are played. If it is absent, the seed chooses.
    private static final String ONLY = System.getProperty("lattice.repair.only");

    /// The distribution that all nodes but the first run, or empty.
    private static final String OLDER = System.getProperty("lattice.repair.older", "");

    private static final Duration LIMIT = Duration.ofSeconds(120).plusSeconds(MEGABYTES);
    private static final int SMALL_MEGABYTES_MAX = 16;
    private static final int VALUE_BYTES = 10_000;
    private static final int VICTIM = 0;
    private static final int SECOND_VICTIM = 1;
    private static final int HEALTHY = 2;

    private enum Mishap {
        NONE,
        KILLED,
        LEADER_KILLED,
        SECOND_MEMBER_DAMAGED
    }

    private record Case(boolean leads, StoreFile file, Mishap mishap) {
        @Override
        public String toString() {
            return "%s %s %s"
                    .formatted(leads ? "leader" : "follower", file, mishap)
                    .toLowerCase(Locale.ROOT);
        }
    }

    private TestCluster cluster;

    private static List<Case> cases() {
        SplittableRandom random = new SplittableRandom(SEED);
        List<Case> plain = new ArrayList<>();
        List<Case> mishaps = new ArrayList<>();
        for (boolean leads : List.of(false, true)) {
            for (StoreFile file : StoreFile.values()) {
                plain.add(new Case(leads, file, Mishap.NONE));
            }
            mishaps.add(new Case(leads, StoreFile.EVENTS, Mishap.KILLED));
            mishaps.add(new Case(leads, StoreFile.MANIFEST, Mishap.KILLED));
            mishaps.add(new Case(leads, StoreFile.EVENTS, Mishap.LEADER_KILLED));
            if (OLDER.isEmpty()) {
                mishaps.add(new Case(leads, StoreFile.MANIFEST, Mishap.SECOND_MEMBER_DAMAGED));
            }
        }
        if (ONLY == null) {
            return List.of(
                    plain.get(random.nextInt(plain.size())),
                    mishaps.get(random.nextInt(mishaps.size())));
        }
        plain.addAll(mishaps);
        return plain.stream()
                .filter(each -> Pattern.compile(ONLY).matcher(each.toString()).find())
                .toList();
    }

    @Test
    void allMembersServeTheSameDataAgainWithoutAnOperator() throws Exception {
        LatticeKind kind = new LatticeKind(ONLY == null ? SickNodeTest.PATIENT : "");
        cluster =
                CLUSTERS.plain(
                        "load",
                        OLDER.isEmpty() ? kind : new MixedReleases(Path.of(OLDER), kind),
                        MEMBERS);
        fill();
        fetchCheckpoints();

        assertThat(cases()).isNotEmpty();
        for (Case each : cases()) {
            System.out.println("repair: playing " + each);
            play(each);
        }
    }

    private void fill() {
        SplittableRandom random = new SplittableRandom(SEED);
        int leader = cluster.awaitLeader();
        cluster.client(leader).grantWithKeys(1, 1_000_000, "leased/", 100);
        byte[] value = new byte[VALUE_BYTES];
        for (int megabyte = 0; megabyte < MEGABYTES; megabyte++) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = 0; i < 1_000_000 / VALUE_BYTES; i++) {
                random.nextBytes(value);
                // Every tenth key is written twice, so that earlier versions exist.
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(
                                copyFromUtf8(
                                        "data/%d/%d"
                                                .formatted(
                                                        i < 10 ? megabyte / 2 : -1 - megabyte, i)))
                        .setValue(ByteString.copyFrom(value));
            }
            Await.until(
                    "the data is written",
                    LIMIT,
                    () -> cluster.client(leader).kv(60).txn(txn.build()).getSucceeded());
        }
        // The index of versions would stay empty without a deletion, and have no table to damage.
        DeleteRangeRequest deletion =
                DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("data/0/0")).build();
        Await.until(
                "a key is deleted",
                LIMIT,
                () -> cluster.client(leader).kv(60).deleteRange(deletion).hasHeader());
    }

    /// Lets the victims begin with a checkpoint. They would otherwise repair every table from their own logs.
    private void fetchCheckpoints() {
        for (int node : List.of(VICTIM, SECOND_VICTIM)) {
            var _ =
                    cluster.client(cluster.makeLeader(HEALTHY))
                            .maintenance(LIMIT.toSeconds())
                            .defragment(DefragmentRequest.getDefaultInstance());
            cluster.kill(node);
            cluster.wipe(node);
            Clusters.restartEnded(cluster);
        }
    }

    private void play(Case played) throws Exception {
        Map<Integer, StoreFile> victims = new LinkedHashMap<>(Map.of(VICTIM, played.file()));
        if (played.mishap() == Mishap.SECOND_MEMBER_DAMAGED) {
            victims.put(SECOND_VICTIM, StoreFile.EVENTS);
        }
        prepare(victims.keySet());
        cluster.makeLeader(played.leads() ? VICTIM : HEALTHY);
        long firstTerm = cluster.client(HEALTHY).status().getRaftTerm();
        CheckedLoad load = CheckedLoad.start(cluster, HEALTHY, LIMIT);
        List<CheckingClient> clients = load.clients();

        damage(victims, played.mishap() != Mishap.NONE || MEGABYTES > SMALL_MEGABYTES_MAX);
        long foundNanos = System.nanoTime();
        Set<Integer> harmed = new HashSet<>(victims.keySet());
        interfere(played.mishap(), harmed);
        for (int victim : victims.keySet()) {
            await(
                    "the repair is complete",
                    () -> has(victim, "repaired") && !has(victim, "damaged"));
        }
        Clusters.restartEnded(cluster);
        CheckedLoad.awaitServingThemselves(cluster, LIMIT);
        Duration taken = Duration.ofNanos(System.nanoTime() - foundNanos);

        load.stop();
        long elections = cluster.client(HEALTHY).status().getRaftTerm() - firstTerm;
        int errors = 0;
        for (int node = 0; node < MEMBERS; node++) {
            if (!harmed.contains(node)) {
                assertThat(clients.get(node).errors())
                        .as("the errors through node %d", node)
                        .hasSizeLessThanOrEqualTo((int) elections);
                errors += clients.get(node).errors().size();
            }
        }
        int writes = load.assertSameData();
        System.out.printf(
                "repair: %s: served %.1f s after the detection, with %d new terms, %d writes, %d errors through the others and %d through the damaged member%n",
                played,
                taken.toMillis() / 1000.0,
                elections,
                writes,
                errors,
                clients.get(VICTIM).errors().size());
    }

    /// Gives the victims tables, and lets the members forget an earlier repair as the manual says. The
    /// restart also begins a new round of the verification in the background.
    private void prepare(Set<Integer> victims) throws IOException {
        for (int node = 0; node < MEMBERS; node++) {
            boolean repaired = has(node, "repaired");
            if (victims.contains(node) && !repaired) {
                // This linearizable read makes a follower apply all writes before it writes tables.
                var _ = cluster.client(node).revision();
                var _ =
                        cluster.client(node)
                                .maintenance(LIMIT.toSeconds())
                                .defragment(DefragmentRequest.getDefaultInstance());
            }
            if (repaired || (victims.contains(node) && MEGABYTES > SMALL_MEGABYTES_MAX)) {
                cluster.terminate(node);
                FileTrees.delete(group(node).resolve("repaired"));
                cluster.startNode(node);
                cluster.awaitReady(node);
            }
        }
        CheckedLoad.awaitServingThemselves(cluster, LIMIT);
    }

    /// Flips bits, and returns when each member has found its damage.
    ///
    /// @param urgent whether a defragmentation is to meet the damage. The verification in the background
    ///     takes minutes for a large store, and does not find two damages at the same time
    private void damage(Map<Integer, StoreFile> victims, boolean urgent) {
        Map<Integer, Path> flipped = new HashMap<>();
        await(
                "the damage is found",
                () -> {
                    boolean found = true;
                    for (int node : victims.keySet()) {
                        if (has(node, "damaged") || has(node, "repaired")) {
                            continue;
                        }
                        found = false;
                        // A compaction may replace a table from its cached blocks. A repair leaves
                        // the marker first.
                        if (!flipped.containsKey(node)
                                || (!Files.exists(flipped.get(node))
                                        && !has(node, "damaged")
                                        && !has(node, "repaired"))) {
                            StoreFile kind = victims.get(node);
                            flipped.put(node, kind.flipIn(group(node).resolve("db")));
                            if (urgent
                                    && (kind == StoreFile.EVENTS || kind == StoreFile.MANIFEST)) {
                                var _ =
                                        MaintenanceGrpc.newFutureStub(
                                                        cluster.client(node).channel())
                                                .defragment(DefragmentRequest.getDefaultInstance());
                            }
                        }
                    }
                    return found;
                });
    }

    private void interfere(Mishap mishap, Set<Integer> harmed) {
        if (mishap != Mishap.KILLED && mishap != Mishap.LEADER_KILLED) {
            return;
        }
        await("the transfer has begun", () -> isReceiving() || has(VICTIM, "repaired"));
        if (mishap == Mishap.KILLED) {
            cluster.kill(VICTIM);
            cluster.startNode(VICTIM);
            return;
        }
        await("a healthy member leads", () -> cluster.leaderOrMinus1() > VICTIM);
        int leader = cluster.awaitLeader();
        harmed.add(leader);
        cluster.kill(leader);
    }

    private boolean isReceiving() throws IOException {
        for (Path transfer : FileTrees.list(group(VICTIM).resolve("tmp"))) {
            if (transfer.getFileName().toString().startsWith("snapshot-")) {
                for (Path checkpoint : FileTrees.list(transfer)) {
                    return !FileTrees.list(checkpoint).isEmpty();
                }
            }
        }
        return false;
    }

    private Path group(int node) throws IOException {
        return StoreFile.groupOf(cluster.node(node));
    }

    private boolean has(int node, String name) throws IOException {
        return Files.exists(group(node).resolve(name));
    }

    private void await(String what, Callable<Boolean> condition) {
        Await.until(what, LIMIT, condition, cluster::logTails);
    }
}
