package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.HotSpotDiagnosticMXBean.ThreadDumpFormat;
import io.lattice.raft.member.FreePorts;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A start that fails, at whichever step, leaves no port, lock or thread behind.
@Timeout(180)
final class FailedStartTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /// Matches the id and the name of a thread of Lattice, or of Ratis for this node, in a dump.
    private static final Pattern THREAD = Pattern.compile("#\\d+ \"(lattice-|failing~)[^\"]*\"");

    private final int raftPort = FreePorts.next();
    private final int telemetryPort = FreePorts.next();
    private final int clientPort = FreePorts.next();
    private final ClientSockets sockets = new ClientSockets();

    @TempDir Path root;
    private List<String> earlierThreads = List.of();

    @BeforeEach
    void recordThreads() throws IOException {
        earlierThreads = newThreads();
    }

    @Test
    void whenTheRaftPortIsTaken() throws Exception {
        sockets.bind(config("").grpc());

        failOnTakenPort(raftPort);

        assertNothingIsLeft();
    }

    @Test
    void whenTheTelemetryPortIsTaken() throws Exception {
        failOnTakenPort(telemetryPort);

        assertNothingIsLeft();
    }

    @Test
    void whenAGroupCannotBeOpened() throws Exception {
        LatticeNode.start(config("")).stop();
        awaitNoNewThreads();
        Path groups = root.resolve("data/groups");
        Path aside = Files.move(groups, root.resolve("aside"));
        Files.createFile(groups);

        assertThatThrownBy(() -> LatticeNode.start(config("")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(groups.toString());

        Files.delete(groups);
        Files.move(aside, groups);
        assertNothingIsLeft();
    }

    @Test
    void whenTheClientPortIsTaken() throws Exception {
        failOnTakenPort(clientPort);

        assertNothingIsLeft();
    }

    @Test
    void whenTheWaitForTheControlPlaneIsInterrupted() throws Exception {
        try (ServerSocket silent = bind(0)) {
            interruptWhenItCalls(
                    silent,
                    """
                    [control_plane]
                    mode = "clustor"
                    endpoints = ["http://127.0.0.1:%d"]
                    """
                            .formatted(silent.getLocalPort()));
        }

        assertNothingIsLeft();
    }

    @Test
    void whenTheWaitToBeAddedIsInterrupted() throws Exception {
        try (ServerSocket silent = bind(0)) {
            interruptWhenItCalls(
                    silent, "join = [\"127.0.0.1:%d\"]".formatted(silent.getLocalPort()));
        }

        assertNothingIsLeft();
    }

    private void failOnTakenPort(int port) throws IOException {
        try (ServerSocket _ = bind(port)) {
            assertThatThrownBy(() -> LatticeNode.start(config(""), sockets))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(Integer.toString(port));
        }
    }

    /// Interrupts a start once it has connected to a server, and waits until it has hung up.
    private void interruptWhenItCalls(ServerSocket server, String settings) throws Exception {
        LatticeConfig config = config(settings);
        FutureTask<LatticeNode> start = new FutureTask<>(() -> LatticeNode.start(config));
        Thread starter = Thread.ofPlatform().daemon().start(start);
        server.setSoTimeout((int) PATIENCE.toMillis());
        try (Socket connection = server.accept()) {
            starter.interrupt();

            assertThatThrownBy(start::get).hasCauseInstanceOf(InterruptedException.class);
            connection.setSoTimeout((int) PATIENCE.toMillis());
            connection.getInputStream().readAllBytes();
        }
    }

    /// A further start shows that the ports are free, and that the directories and the store are
    /// not locked.
    private void assertNothingIsLeft() throws Exception {
        awaitNoNewThreads();
        LatticeNode node = LatticeNode.start(config(""));
        try {
            assertThat(newThreads())
                    .as("virtual threads are seen too")
                    .anyMatch(thread -> thread.contains("lattice-catalog"));
        } finally {
            node.stop();
        }
    }

    private void awaitNoNewThreads() {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(newThreads()).isEmpty());
    }

    /// Reads a thread dump, because nothing else lists virtual threads.
    private List<String> newThreads() throws IOException {
        Path dump = root.resolve("threads.txt");
        Files.deleteIfExists(dump);
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .dumpThreads(dump.toString(), ThreadDumpFormat.TEXT_PLAIN);
        return THREAD.matcher(Files.readString(dump))
                .results()
                .map(MatchResult::group)
                .filter(thread -> !earlierThreads.contains(thread))
                .toList();
    }

    private static ServerSocket bind(int port) throws IOException {
        return new ServerSocket(port, 0, InetAddress.ofLiteral("127.0.0.1"));
    }

    /// Returns the configuration, with further keys of the section `cluster` or further sections.
    private LatticeConfig config(String more) throws ConfigException {
        String toml =
                """
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                insecure = true
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                metrics_bind = "127.0.0.1:%d"
                [cluster]
                node_id = "failing"
                raft_bind = "127.0.0.1:%d"
                """
                        .formatted(clientPort, telemetryPort, raftPort);
        return ConfigLoader.load(toml + more, "test", root, Map.of(), Map.of());
    }
}
