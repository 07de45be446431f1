package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.ServerKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.backup.UnappliedWrites;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The database of a real etcd's data directory is restored only if it has all writes of the log.
@Tag("faults")
class EtcdDirectoryTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final EtcdKind KIND = new EtcdKind(true);
    private static final String LACKS = "lacks writes that etcd may have acknowledged";
    private static final String MARK = "marked";

    private TestCluster etcd;
    private ServerProcess process;
    private Path member;
    private Path database;

    @BeforeEach
    void prepare(TestInfo test) {
        Path directory = CLUSTERS.directory(test.getTestMethod().orElseThrow().getName());
        etcd = CLUSTERS.prepare(TestCluster.Plan.plain(KIND, 1, directory));
        member = etcd.node(0).directory().resolve("data/member");
        database = member.resolve("snap/db");
        start();
    }

    /// Starts an etcd that does not commit its database after puts until it stops.
    private void start() {
        NodeSpec node = etcd.node(0);
        process =
                ServerProcess.start(
                        node.name(),
                        KIND.command(
                                node, new ServerKind.Layout("etcd", List.of(node), null), false),
                        Map.of("ETCD_BACKEND_BATCH_INTERVAL", "1h"),
                        node.directory().resolve("log"));
        Await.until(
                "etcd serves",
                LIMIT,
                () -> Etcdctl.of(etcd, 0).run("get", "key").exit() == 0,
                process::logText);
    }

    @AfterEach
    void stop() {
        process.close();
    }

    @Test
    void aKilledEtcdIsRefusedUntilItHasBeenStoppedCleanly() throws IOException {
        Path target = CLUSTERS.directory("restored");
        put("value");
        process.kill();

        Command.Result refused = restore(database, target);

        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.err()).contains(LACKS, "etcdctl snapshot save");
        assertThat(target).doesNotExist();

        Path copy = Files.copy(database, CLUSTERS.directory("copy.db"));
        assertThat(restore(copy, CLUSTERS.directory("lossy")).orThrow().err())
                .contains("no write-ahead log");

        start();
        process.terminate(LIMIT);
        Command.Result restored = restore(database, target).orThrow();
        assertThat(restored.out()).contains("restored revision 1000000002 ");
        assertThat(restored.err()).isEmpty();
    }

    @Test
    void aRunningEtcdIsRefusedAndPassesOnceItHasStopped() throws IOException {
        put("value");
        // The last entry is a write that changes nothing.
        etcd.client(0)
                .kv(10)
                .deleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("absent"))
                                .build());

        assertThatThrownBy(() -> check(database)).hasMessageContaining("an etcd that is running");

        process.terminate(LIMIT);
        assertThat(check(database)).isTrue();
    }

    @Test
    void aLogOfSeveralFilesIsReadFromTheOneThatMatters() throws IOException {
        while (logFiles().size() < 2) {
            put("x".repeat(1_400_000));
        }
        put("in the second file");
        process.terminate(LIMIT);
        assertThat(check(database)).isTrue();

        start();
        put("only in the log");
        process.kill();
        Path link = Files.createSymbolicLink(CLUSTERS.directory("link.db"), database);

        assertThatThrownBy(() -> check(link)).hasMessageContaining(LACKS);
    }

    @Test
    void damageIsRefusedButATornLastWriteIsNot() throws IOException {
        put(MARK + "x".repeat(5_000));
        process.kill();
        Path log = logFiles().getLast();
        int value = new String(Files.readAllBytes(log), StandardCharsets.ISO_8859_1).indexOf(MARK);

        overwrite(log, value, new byte[] {'?'});
        assertThatThrownBy(() -> check(database))
                .hasMessageContaining("does not match its checksum");

        overwrite(log, value, new byte[10_000]);
        assertThat(check(database)).isTrue();
    }

    private void put(String value) {
        etcd.client(0)
                .kv(30)
                .withWaitForReady()
                .put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("key"))
                                .setValue(ByteString.copyFromUtf8(value))
                                .build());
    }

    private List<Path> logFiles() throws IOException {
        try (Stream<Path> files = Files.list(member.resolve("wal"))) {
            return files.filter(file -> file.toString().endsWith(".wal")).sorted().toList();
        }
    }

    private static void overwrite(Path file, long offset, byte[] bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(bytes), offset);
        }
    }

    private static boolean check(Path path) throws IOException {
        try (SnapshotFile file = SnapshotFile.open(path)) {
            return UnappliedWrites.requireNone(file);
        }
    }

    private static Command.Result restore(Path file, Path target) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("snapshot", "restore", file.toString()));
        command.addAll(List.of("--skip-hash-check", "--data-dir=" + target));
        return Command.run(LIMIT, command);
    }
}
