package io.lattice.it.disks;

import io.grpc.StatusRuntimeException;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// The node whose disk fails. Each of its processes has a log of its own, beside its directory.
final class Victim implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(60);

    private final NodeSpec node;
    private final NodeClient client;
    private final DiskFaults disk;
    private List<String> command;
    private ServerProcess process;
    private int starts;
    private boolean served;

    /// Takes the first node of a cluster, which must not start that node itself.
    Victim(TestCluster cluster, DiskFaults disk) {
        this.node = cluster.node(0);
        this.client = cluster.client(0);
        this.disk = disk;
        this.command = lattice("start", "--config", node.config());
    }

    /// Returns a command line of the program under test.
    static List<String> lattice(Object... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        Stream.of(arguments).map(Object::toString).forEach(command::add);
        return command;
    }

    NodeSpec node() {
        return node;
    }

    NodeClient client() {
        return client;
    }

    DiskFaults disk() {
        return disk;
    }

    ServerProcess process() {
        return process;
    }

    List<String> command() {
        return command;
    }

    void useCommand(List<String> other) {
        command = other;
    }

    void start() {
        served = false;
        process =
                ServerProcess.start(
                        node.name(),
                        command,
                        new LatticeKind("", disk).environment(node),
                        nextLog());
    }

    /// Starts the node in this JVM, where its disk cannot fail, and waits until it serves.
    void embedAndAwait(List<String> embedded) {
        process = ServerProcess.embed(node.name(), embedded, nextLog());
        await("it serves", this::serves);
    }

    private Path nextLog() {
        return node.directory().resolveSibling("victim-%d.log".formatted(++starts));
    }

    boolean hasEnded() {
        return process == null || !process.isAlive();
    }

    boolean serves() {
        try {
            boolean serves = client.linearizableProbe().getHeader().getRevision() > 0;
            served |= serves;
            return serves;
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    /// Returns whether the current process was ever seen to [serve][#serves].
    boolean hasServed() {
        return served;
    }

    /// Waits for a condition, and fails at once if the process ends.
    void await(String what, Callable<Boolean> condition) {
        awaitOrEnd(what, condition);
        if (hasEnded()) {
            throw new AssertionError(
                    "the node has ended on a healthy disk before " + what + "\n" + logTail());
        }
    }

    void awaitOrEnd(String what, Callable<Boolean> condition) {
        Await.until(what, LIMIT, () -> hasEnded() || condition.call(), this::logTail);
    }

    void startAndAwait() {
        start();
        await("it serves", this::serves);
    }

    /// Makes the node write its store to new tables, which are in no cache.
    void rewriteTables() {
        var _ =
                client.maintenance(LIMIT.toSeconds())
                        .defragment(DefragmentRequest.getDefaultInstance());
    }

    String logTail() {
        return process == null ? "" : process.logTail(30);
    }

    long countInLog(String text) {
        return process.logText().lines().filter(line -> line.contains(text)).count();
    }

    void kill() {
        if (process != null) {
            process.kill();
        }
    }

    /// Ends the node, and deletes all its folders.
    void wipe() throws IOException {
        if (process != null) {
            process.close();
        }
        try (Stream<Path> entries = Files.list(node.directory())) {
            entries.filter(Files::isDirectory).toList().forEach(TestCluster::deleteTree);
        }
    }

    @Override
    public void close() throws IOException {
        wipe();
    }
}
