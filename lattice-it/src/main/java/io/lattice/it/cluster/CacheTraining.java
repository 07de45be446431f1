package io.lattice.it.cluster;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import io.lattice.server.cli.Main;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The program from which the [ClassCache] is recorded. In one JVM, it loads the classes of a leader, a
/// follower, `bin/etcd`, a backup and the frequent commands.
final class CacheTraining {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private CacheTraining() {}

    /// @param arguments the directory for the nodes
    static void main(String[] arguments) {
        int status = 1;
        try {
            Path directory = Path.of(arguments[0]);
            runAsEtcd(directory.resolve("etcd"));
            runCluster(directory);
            status = 0;
        } catch (RuntimeException | Error e) {
            System.err.println(Throwables.getStackTraceAsString(e));
        } finally {
            // The JVM writes the cache now. The nodes' data is of no use, so they need not stop.
            Runtime.getRuntime().halt(status);
        }
    }

    /// Runs the program's own entry point, which also sets up the log.
    private static void runAsEtcd(Path data) {
        int port = Ports.free();
        String[] options = {
            "etcd",
            "--data-dir=" + data,
            "--listen-client-urls=http://127.0.0.1:" + port,
            "--advertise-client-urls=http://127.0.0.1:" + port,
            "--listen-peer-urls=http://127.0.0.1:" + Ports.free()
        };
        Thread.ofPlatform().start(() -> Main.main(options));
        try (NodeClient client = NodeClient.connect("127.0.0.1", port, null)) {
            Await.until("the member serves", LIMIT, () -> client.linearizableProbe().hasHeader());
        }
    }

    private static void runCluster(Path directory) {
        Path backup = directory.resolve("backup");
        LatticeKind kind = new LatticeKind("[backup]\nto = \"%s\"\n".formatted(backup));
        TestCluster cluster = TestCluster.prepare(TestCluster.Plan.secure(kind, 2, directory));
        cluster.embed(_ -> true);
        cluster.startAll();
        for (int i = 0; i < cluster.size(); i++) {
            NodeClient client = cluster.client(i);
            Await.until(
                    "the node takes writes",
                    LIMIT,
                    () -> {
                        client.grantWithKeys(
                                System.currentTimeMillis(), LIMIT.toSeconds(), "trained/", 1);
                        return true;
                    });
        }
        TestCertificates tls = Objects.requireNonNull(cluster.tls());
        List<String> connection =
                List.of(
                        "--endpoints=" + cluster.endpoints(),
                        "--cacert=" + tls.ca(),
                        "--cert=" + tls.clientCertificate(),
                        "--key=" + tls.clientKey());
        for (String words :
                List.of(
                        "cluster close --admin=client",
                        "tenant create trained",
                        "backup now",
                        "status")) {
            run(words, connection);
        }
        run(
                "backup restore",
                List.of("--from=" + backup, "--data-dir=" + directory.resolve("restored")));
        run("version", List.of());
    }

    /// A command may fail, because a busy machine has elections. It has then loaded most of its classes.
    private static void run(String words, List<String> options) {
        List<String> arguments = new ArrayList<>(Splitter.on(' ').splitToList(words));
        arguments.addAll(options);
        System.err.print(Command.lattice(LIMIT, arguments).err());
    }
}
