package io.lattice.it.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.it.Clusters;
import io.lattice.it.Http;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.HashRequest;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.WriteBuffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A member whose data was changed behind its back.
@Tag("faults")
class CorruptionTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(180);
    private static final int DEFAULT_TENANT = 1;
    private static final int ODD = 1;
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final String SETTINGS =
            """
            [raft]
            corruption_check_interval_ms = 300
            corruption_check_at_start = false
            """;

    /// At its start, a member with a large store compares only a sample.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberThatDiffersIsFoundAndKeptFromServingUntilItHasTheOthersCopy(boolean large)
            throws IOException {
        TestCluster lattice =
                CLUSTERS.plain(large ? "large" : "small", new LatticeKind(SETTINGS), 3);
        put(lattice, 0);
        assertThat(get(lattice, ODD)).isEqualTo("v");
        if (large) {
            fill(lattice);
        }
        String odd = Long.toUnsignedString(memberId(lattice));
        lattice.terminate(ODD);
        damage(lattice.node(ODD).directory().resolve("data"));

        // The leader finds it.
        lattice.startNode(ODD);
        if (large) {
            restartComparison(lattice);
        }
        Await.until(
                "the alarm is raised", LIMIT, () -> !alarms(lattice).isEmpty(), lattice::logTails);
        // Go's protobuf prints one space or two, by the hash of the program.
        assertThat(alarms(lattice)).matches("memberID:" + odd + "  ?alarm:CORRUPT");
        Await.until("it takes calls", LIMIT, () -> memberId(lattice) != 0, lattice::logTails);
        assertRefused(() -> put(lattice, 0), Status.Code.DATA_LOSS, "etcdserver: corrupt cluster");
        assertRefused(
                () -> put(lattice, ODD), Status.Code.DATA_LOSS, "etcdserver: corrupt cluster");
        assertThat(get(lattice, 0)).isEqualTo("v");
        assertRefused(
                () -> get(lattice, ODD),
                Status.Code.UNAVAILABLE,
                "lattice: this member has the CORRUPT alarm, so it does not serve reads. Use another endpoint.");
        assertThat(Http.get(lattice.clientUrl(ODD) + "/readyz").statusCode()).isEqualTo(503);
        assertThat(Http.get(lattice.clientUrl(0) + "/readyz").statusCode()).isEqualTo(200);

        Command.Result routine = etcdctl(lattice).run("alarm", "disarm");
        assertThat(routine.exit()).isNotZero();
        assertThat(routine.err()).contains("lattice tenant disarm default --corrupt");
        assertThat(alarms(lattice)).contains(odd);
        if (!large) {
            assertOnlySavedOnRequest(lattice);
        }

        // It finds it itself.
        lattice.terminate(ODD);
        Path config = lattice.node(ODD).config();
        Files.writeString(
                config, Files.readString(config).replace("at_start = false", "at_start = true"));
        assertThat(tenant(lattice, 0, "disarm", "--corrupt").orThrow().out())
                .contains("no longer has the CORRUPT alarm");
        lattice.startNode(ODD);
        Await.until(
                "the node says that it isn't served",
                LIMIT,
                () ->
                        lattice.process(ODD)
                                .sharedLogText()
                                .contains("its data for tenant default differs from the other"),
                lattice::logTails);
        put(lattice, 0);
        assertThat(alarms(lattice)).isEmpty();
        assertThatThrownBy(() -> get(lattice, ODD)).hasMessageContaining("UNAVAILABLE: io exc");

        // The others' copy is right.
        lattice.takeDown(ODD);
        lattice.wipe(ODD);
        lattice.startNode(ODD);
        lattice.awaitReady(ODD);
        assertThat(get(lattice, ODD)).isEqualTo("v");
        assertThat(lattice.client(ODD).hashKv(0).getHash())
                .isEqualTo(lattice.client(0).hashKv(0).getHash());
        assertThat(hash(lattice, ODD)).isEqualTo(hash(lattice, 0));
        lattice.close();
    }

    /// Like a member that is cut off, this one serves no linearizable read.
    private static void assertOnlySavedOnRequest(TestCluster lattice) {
        Path saved = lattice.node(ODD).directory().resolve("saved.db");

        assertThat(tenant(lattice, ODD, "snapshot", saved.toString(), "--command-timeout=2s").err())
                .contains("--serializable");
        assertThat(saved).doesNotExist();

        tenant(lattice, ODD, "snapshot", saved.toString(), "--serializable").orThrow();
        assertThat(saved).isNotEmptyFile();
    }

    private static Command.Result tenant(
            TestCluster lattice, int node, String command, String... arguments) {
        List<String> words = new ArrayList<>(List.of("tenant", command, "default"));
        words.addAll(List.of(arguments));
        words.add("--endpoints=" + lattice.clientUrl(node));
        return Command.lattice(LIMIT, words);
    }

    /// The leader may have passed the damaged key while its member was down, and a round over a large store takes
    /// minutes. Another leader begins at the first key.
    private static void restartComparison(TestCluster lattice) {
        Await.until("it takes calls", LIMIT, () -> memberId(lattice) != 0, lattice::logTails);
        int leader = lattice.awaitLeader();
        long next = lattice.client(leader == 0 ? 2 : 0).status().getHeader().getMemberId();
        var _ =
                lattice.client(leader)
                        .maintenance(30)
                        .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(next).build());
    }

    private static Etcdctl etcdctl(TestCluster lattice) {
        return Etcdctl.of(lattice, 0);
    }

    private static String alarms(TestCluster lattice) {
        return etcdctl(lattice).run("alarm", "list").orThrow().out().strip();
    }

    private static long memberId(TestCluster lattice) {
        return lattice.client(ODD).status().getHeader().getMemberId();
    }

    private static void put(TestCluster lattice, int node) {
        var _ =
                lattice.client(node)
                        .kv(10)
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(KEY)
                                        .setValue(ByteString.copyFromUtf8("v"))
                                        .build());
    }

    /// Writes 70 MB that cannot be compressed, under keys after the damaged one.
    private static void fill(TestCluster lattice) {
        Random random = new Random(1);
        byte[] value = new byte[1_000_000];
        for (int i = 0; i < 70; i++) {
            random.nextBytes(value);
            var _ =
                    lattice.client(ODD)
                            .kv(30)
                            .put(
                                    PutRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8("large/" + i))
                                            .setValue(ByteString.copyFrom(value))
                                            .build());
        }
    }

    private static String get(TestCluster lattice, int node) {
        return lattice.client(node)
                .kv(10)
                .range(RangeRequest.newBuilder().setKey(KEY).build())
                .getKvs(0)
                .getValue()
                .toStringUtf8();
    }

    private static int hash(TestCluster lattice, int node) {
        return lattice.client(node)
                .maintenance(10)
                .hash(HashRequest.getDefaultInstance())
                .getHash();
    }

    private static void assertRefused(ThrowingCallable call, Status.Code code, String text) {
        assertThatThrownBy(call).hasMessage(code + ": " + text);
    }

    /// Changes the value of the key in the store of a node that isn't running.
    private static void damage(Path data) throws IOException {
        try (RocksStore store =
                RocksStore.open(database(data), new StoreOptions(8 << 20, 8 << 20, 0, 16, 2, 64))) {
            byte[] key = KeyCodec.current(DEFAULT_TENANT, KEY);
            byte[] record = Objects.requireNonNull(store.get(Family.CURRENT, key)).clone();
            record[record.length - 1] = 'x';
            WriteBuffer buffer = store.newBuffer();
            buffer.put(Family.CURRENT, key, record);
            store.write(buffer);
            store.flush();
        }
    }

    private static Path database(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.filter(file -> file.endsWith("CURRENT"))
                    .map(Path::getParent)
                    .filter(folder -> !folder.toString().contains("snapshot"))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
