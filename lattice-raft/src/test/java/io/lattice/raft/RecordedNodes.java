package io.lattice.raft;

import io.lattice.raft.log.DelayedSync;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.powercut.PowerCut;
import io.lattice.raft.powercut.SyncRecorder;
import io.lattice.raft.write.Durability;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/// Nodes of one group in a process of their own, whose syncs are recorded. Clients write until all nodes are killed at once.
final class RecordedNodes {
    private static final long SNAPSHOT_THRESHOLD = 60;
    private static final int WRITERS = 6;
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String ACKNOWLEDGED = "acknowledged ";

    /// Until the log is synced with [Durability#ASYNC].
    private static final Duration SYNC_PAUSE = Duration.ofMillis(20);

    /// What a power cut may take of what was acknowledged then.
    private static final long LOST_NANOS_MAX = DelayedSync.PAUSES_MAX * SYNC_PAUSE.toNanos();

    private RecordedNodes() {}

    /// What is left when all is over.
    ///
    /// @param acknowledged what clients were told is written
    record Left(PowerCut files, List<Write> acknowledged) {
        /// The keys that may not be lost, with [#value].
        List<String> kept(Durability durability) {
            long last = acknowledged.stream().mapToLong(Write::sentNanos).max().orElseThrow();
            return acknowledged.stream()
                    .filter(write ->
                            durability != Durability.ASYNC
                                    || last - write.toldNanos() > LOST_NANOS_MAX)
                    .map(Write::key)
                    .toList();
        }
    }

    /// @param sentNanos when it was proposed
    /// @param toldNanos when it was acknowledged
    record Write(String key, long sentNanos, long toldNanos) {
        static Write of(String line) {
            String[] parts = line.split(" ");
            return new Write(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]));
        }

        @Override
        public String toString() {
            return key + " " + sentNanos + " " + toldNanos;
        }
    }

    /// Runs the nodes until so many writes are acknowledged that may not be lost.
    static Left run(Path folder, List<PeerAddress> addresses, Durability durability, int writes)
            throws IOException, InterruptedException {
        SyncRecorder recorder = SyncRecorder.create(folder);
        List<String> arguments = new ArrayList<>(List.of(durability.name()));
        addresses.forEach(address -> arguments.add(address.nodeId() + ":" + address.port()));
        Process process = process(recorder, RecordedNodes.class, arguments).start();
        List<Write> acknowledged = new ArrayList<>();
        List<String> said = new ArrayList<>();
        try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.startsWith(ACKNOWLEDGED)) {
                    acknowledged.add(Write.of(line.substring(ACKNOWLEDGED.length())));
                } else {
                    said.add(line);
                }
                if (acknowledged.size() >= writes
                        && acknowledged.getLast().sentNanos()
                                        - acknowledged.get(writes - 1).toldNanos()
                                > (durability == Durability.ASYNC
                                        ? LOST_NANOS_MAX
                                        : Long.MIN_VALUE)) {
                    // Which leaves the rest of its output to be read.
                    process.toHandle().destroyForcibly();
                }
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
        if (acknowledged.size() < writes) {
            throw new IllegalStateException(String.join("\n", said));
        }
        return new Left(new PowerCut(recorder.root(), recorder.notes()), acknowledged);
    }

    /// Prepares a JVM whose fsyncs are recorded. The recorded folder precedes its other arguments.
    static ProcessBuilder process(SyncRecorder recorder, Class<?> main, List<String> arguments) {
        ProcessBuilder builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName(),
                        recorder.root().toString());
        builder.command().addAll(arguments);
        builder.environment().putAll(recorder.environment());
        return builder.redirectErrorStream(true);
    }

    /// What is written to a key.
    static String value(String key) {
        return key + "v".repeat(Math.floorMod(key.hashCode(), 9_000));
    }

    static TestNode.Plan plan(
            Path root, String nodeId, List<PeerAddress> addresses, Durability durability) {
        TestNode.Plan plan = TestNode.settings(root.resolve(nodeId), nodeId, addresses);
        return (durability == Durability.ASYNC ? PowerLoss.unsynced(plan, SYNC_PAUSE) : plan)
                .with(durability, PATIENCE);
    }

    /// The process with the nodes.
    ///
    /// @param arguments the folder for all nodes, the durability, then each node's id and port
    public static void main(String[] arguments) throws Exception {
        Path root = Path.of(arguments[0]);
        Durability durability = Durability.valueOf(arguments[1]);
        List<PeerAddress> addresses =
                Arrays.stream(arguments)
                        .skip(2)
                        .map(node -> node.split(":"))
                        .map(node ->
                                new PeerAddress(node[0], "127.0.0.1", Integer.parseInt(node[1])))
                        .toList();
        List<TestNode.Beginning> beginning =
                addresses.stream()
                        .map(address ->
                                TestNode.startAsync(
                                        plan(root, address.nodeId(), addresses, durability),
                                        SNAPSHOT_THRESHOLD))
                        .toList();
        List<TestNode> nodes = beginning.stream().map(TestNode.Beginning::join).toList();
        List<Thread> writers =
                Stream.iterate(0, i -> i < WRITERS, i -> i + 1)
                        .map(i ->
                                Thread.ofPlatform()
                                        .start(() -> write(nodes.get(i % nodes.size()), i)))
                        .toList();
        for (Thread writer : writers) {
            writer.join();
        }
    }

    private static void write(TestNode node, int writer) {
        for (int i = 0; true; i++) {
            String key = writer + "-" + i;
            long sentNanos = System.nanoTime();
            try {
                var _ = node.putAsync(key, value(key)).get();
            } catch (ExecutionException | InterruptedException e) {
                System.out.println(key + " failed: " + e);
                continue;
            }
            System.out.println(ACKNOWLEDGED + new Write(key, sentNanos, System.nanoTime()));
            System.out.flush();
        }
    }
}
