package io.lattice.it.badinput;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Flips a bit in each kind of file that a stopped member has, on a former leader and on a follower.
///
/// All kinds are flipped at once, which saves most of the starts. Each refusal must name one file, which is then
/// repaired. The member must finally serve with the remaining flips, and those must be known to be harmless.
@Tag("faults")
@OwnProcesses(nodes = EveryFileFlippedTest.VICTIM)
class EveryFileFlippedTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    static final int VICTIM = 0;

    /// The kinds that a member may start with. docs/adr/0041-small-files-have-checksums.md gives the reasons.
    private static final Pattern HARMLESS =
            Pattern.compile(
                    ".*/(committed|known-index|term-history|in_use.lock|IDENTITY|CATALOG|COMPARED|LIFE|LISTED|MEMBERS|NAMES|record/[^/]*)");

    /// A damaged checkpoint is replaced, and no data depends on the other files.
    private static final Pattern HARMLESS_IN_STORE =
            Pattern.compile(".*/(checkpoint-[^/]*/[^/]*|db/(IDENTITY|OPTIONS-\\d+|LOG[^/]*))");

    private static final Duration LIMIT = Duration.ofSeconds(90);

    /// Enough large values to close a segment.
    private static final int LARGE_VALUES = 10;

    private final Map<String, String> written = new HashMap<>();

    private record Flip(Path file, long position) {
        void toggle() throws IOException {
            try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                open.seek(position);
                int value = open.read();
                open.seek(position);
                open.write(value ^ 1);
            }
        }
    }

    /// A repair would hide which flips are detected. [io.lattice.it.sick.RejoinTest] has the repairs.
    @Test
    void besideTheStore() throws IOException {
        TestCluster cluster = start("own");

        flipOwnFiles(cluster, follower(cluster));
        flipOwnFiles(cluster, cluster.makeLeader(VICTIM));
    }

    @Test
    void inTheStore() throws IOException {
        TestCluster cluster = start("store");

        flipStore(cluster, follower(cluster));
        flipStore(cluster, cluster.makeLeader(VICTIM));
    }

    private TestCluster start(String name) {
        TestCluster cluster =
                CLUSTERS.plain(name, new LatticeKind("[raft]\nself_repair = false\n"), 3);
        for (int i = 0; i < LARGE_VALUES; i++) {
            put(cluster, "v".repeat(1_000_000));
        }
        return cluster;
    }

    private static int follower(TestCluster cluster) {
        cluster.makeLeader(VICTIM + 1);
        return VICTIM;
    }

    private void put(TestCluster cluster, String value) {
        String key = "key-" + written.size();
        var _ =
                cluster.client(cluster.awaitLeader())
                        .kv(30)
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .setValue(ByteString.copyFromUtf8(value))
                                        .build());
        written.put(key, value);
    }

    private void flipOwnFiles(TestCluster cluster, int victim) throws IOException {
        killWithCheckpoint(cluster, victim);
        // One copy of the identity must stay intact.
        List<Flip> flips =
                flips(
                        cluster.node(victim),
                        file -> !isOfRocksDb(file) && !file.endsWith("wal/IDENTITY"));
        assertThat(flips)
                .map(flip -> kind(flip.file().getFileName()))
                .contains("IDENTITY", "raft-meta", "raft-meta.conf", "log_N-N", "log_inprogress_N");

        assertRefusedOrHarmless(cluster, victim, flips, HARMLESS);
    }

    private void flipStore(TestCluster cluster, int victim) throws IOException {
        killWithCheckpoint(cluster, victim);
        NodeSpec node = cluster.node(victim);
        List<Flip> flips = flips(node, file -> isOfRocksDb(file) && !isTable(file));
        assertThat(flips).map(flip -> kind(flip.file().getFileName())).contains("CURRENT");

        assertRefusedOrHarmless(cluster, victim, flips, HARMLESS_IN_STORE);

        // A member may start before it reads a damaged table, so this flip comes alone.
        killWithCheckpoint(cluster, victim);
        Flip table =
                flips(node, file -> isTable(file) && file.getParent().endsWith("db")).getFirst();
        table.toggle();
        cluster.startNode(victim);
        String report = table.file() + " is damaged";
        await().atMost(LIMIT).until(() -> cluster.process(victim).logText().contains(report));
        put(cluster, "beside a damaged table");
        cluster.kill(victim);
        cluster.wipe(victim);
        assertThat(starts(cluster, victim)).isTrue();
        assertServesAll(cluster, victim);
    }

    private static void killWithCheckpoint(TestCluster cluster, int victim) {
        var _ =
                cluster.client(victim)
                        .maintenance(60)
                        .defragment(DefragmentRequest.getDefaultInstance());
        cluster.kill(victim);
    }

    private void assertRefusedOrHarmless(
            TestCluster cluster, int victim, List<Flip> flips, Pattern harmless)
            throws IOException {
        for (Flip flip : flips) {
            flip.toggle();
        }
        while (true) {
            int logged = cluster.process(victim).logText().length();
            boolean serves = starts(cluster, victim);
            put(cluster, "beside a damaged member");
            if (serves) {
                break;
            }
            Flip named = named(flips, cluster.process(victim).logText().substring(logged));
            named.toggle();
            flips.remove(named);
        }
        assertThat(flips)
                .as("the flips that the member has accepted")
                .allMatch(flip -> harmless.matcher(flip.file().toString()).matches());
        assertServesAll(cluster, victim);
    }

    private static boolean starts(TestCluster cluster, int index) {
        cluster.startNode(index);
        try {
            cluster.awaitReady(index);
            return true;
        } catch (TestCluster.NodeEndedError refused) {
            return false;
        }
    }

    /// Returns the flip whose file a refusal names together with a procedure.
    private static Flip named(List<Flip> flips, String said) {
        List<String> refusals =
                said.lines()
                        .filter(line -> line.contains("can't start") || line.startsWith("etcd:"))
                        .map(line -> line.replace("\\\"", "\""))
                        .toList();
        assertThat(refusals).as(said).hasSize(1);
        String refusal = refusals.getFirst();
        assertThat(refusal).containsAnyOf(DamagedFile.PROCEDURE, "docs/replace-a-disk.md");
        return flips.stream()
                .filter(flip -> refusal.contains(flip.file() + " is damaged"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no flipped file is named: " + refusal));
    }

    private void assertServesAll(TestCluster cluster, int index) {
        written.forEach((key, value) -> {
            RangeRequest range =
                    RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
            assertThat(cluster.client(index).kv(30).range(range).getKvsList())
                    .as(key)
                    .singleElement()
                    .matches(found -> found.getValue().toStringUtf8().equals(value));
        });
    }

    /// Chooses the flips for one file of each kind.
    private static List<Flip> flips(NodeSpec node, Predicate<Path> chosen) throws IOException {
        Map<String, Path> kinds = new TreeMap<>();
        try (Stream<Path> tree = Files.walk(node.directory())) {
            for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
                if (node.stores().stream().anyMatch(file::startsWith)
                        && Files.size(file) > 0
                        && chosen.test(file)) {
                    kinds.putIfAbsent(kind(node.directory().relativize(file)), file);
                }
            }
        }
        List<Flip> flips = new ArrayList<>();
        Set<Object> inodes = new HashSet<>();
        for (Path file : kinds.values()) {
            // A checkpoint links to files of the database, and a second flip would undo the first.
            if (inodes.add(Files.readAttributes(file, BasicFileAttributes.class).fileKey())) {
                flips.add(new Flip(file, middle(file)));
            }
            // A segment's header is checked apart from its records: first if the segment is closed.
            String kind = kind(file.getFileName());
            if (kind.startsWith("log_")) {
                flips.add(kind.equals("log_N-N") ? 0 : flips.size(), new Flip(file, 0));
            }
        }
        return flips;
    }

    private static boolean isOfRocksDb(Path file) {
        return Files.exists(file.resolveSibling("CURRENT"));
    }

    private static boolean isTable(Path file) {
        return file.toString().endsWith(".sst");
    }

    private static String kind(Path file) {
        return file.toString().replaceAll("\\d+", "N");
    }

    /// Returns the middle of a file without its padding.
    private static long middle(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        int last = content.length - 1;
        while (last > 0 && content[last] == 0) {
            last--;
        }
        return last / 2;
    }
}
