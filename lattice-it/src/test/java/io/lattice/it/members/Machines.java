package io.lattice.it.members;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Machines on which nodes are started one by one, each with the members in its configuration that there are then. Owned by one thread.
final class Machines implements AutoCloseable {
    /// A node that starts without its class cache takes most of a minute on a busy machine.
    static final Duration LIMIT = Duration.ofMinutes(3);

    private final ServerKind kind;
    private final @Nullable TestCertificates tls;
    private final List<NodeSpec> nodes;
    private final Map<Integer, ServerProcess> processes = new HashMap<>();
    private final Map<Integer, NodeClient> clients = new HashMap<>();

    /// @param tls null: plain text
    Machines(ServerKind kind, int count, Path directory, @Nullable TestCertificates tls) {
        this.kind = kind;
        this.tls = tls;
        this.nodes =
                IntStream.rangeClosed(1, count)
                        .mapToObj(i ->
                                new NodeSpec(
                                        "n" + i,
                                        "127.0.0.1",
                                        Ports.free(),
                                        Ports.free(),
                                        Ports.free(),
                                        directory.toAbsolutePath().resolve("n" + i)))
                        .collect(Collectors.toCollection(ArrayList::new));
    }

    /// Gives a machine that has never started the name of another.
    void nameAfter(int index, int former) {
        NodeSpec node = node(index);
        nodes.set(
                index,
                new NodeSpec(
                        node(former).name(),
                        node.host(),
                        node.clientPort(),
                        node.raftPort(),
                        node.metricsPort(),
                        node.directory()));
    }

    NodeSpec node(int index) {
        return nodes.get(index);
    }

    String peerUrl(int index) {
        return EtcdKind.peerUrl(node(index), new ServerKind.Layout("it", nodes, tls));
    }

    /// Starts some nodes that found a cluster together.
    void found(int... members) {
        for (int index : members) {
            start(index, false, members);
        }
    }

    /// Starts a node that is told that the members exist, with what `member add` prints.
    void join(int index, int... members) {
        int[] all = Arrays.copyOf(members, members.length + 1);
        all[members.length] = index;
        start(index, true, all);
    }

    private void start(int index, boolean existing, int... members) {
        NodeSpec node = node(index);
        ServerKind.Layout layout =
                new ServerKind.Layout(
                        "it", Arrays.stream(members).mapToObj(this::node).toList(), tls);
        kind.prepare(node, layout);
        if (existing && kind instanceof LatticeKind) {
            sayThatItExists(node.directory().resolve("lattice.toml"));
        }
        run(index, kind.command(node, layout, existing), Map.of());
    }

    private static void sayThatItExists(Path configuration) {
        try {
            String text = Files.readString(configuration);
            Files.writeString(
                    configuration,
                    text.replace("[cluster]", "[cluster]\ninitial_state = \"existing\""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Starts a Lattice again with the configuration that it had.
    void restart(int index) {
        restart(index, Map.of());
    }

    /// The same with environment variables.
    void restart(int index, Map<String, String> environment) {
        run(
                index,
                kind.command(node(index), new ServerKind.Layout("it", nodes, tls), false),
                environment);
    }

    private void run(int index, List<String> command, Map<String, String> environment) {
        NodeSpec node = node(index);
        processes.put(
                index,
                ServerProcess.start(
                        node.name(), command, environment, node.directory().resolve("log")));
    }

    ServerProcess process(int index) {
        return Objects.requireNonNull(processes.get(index), "it was started");
    }

    NodeClient client(int index) {
        return clients.computeIfAbsent(
                index, i -> NodeClient.connect("127.0.0.1", node(i).clientPort(), tls));
    }

    Etcdctl etcdctl(int index) {
        return new Etcdctl(node(index).clientUrl(tls != null), tls);
    }

    /// Waits until a node answers a linearizable read.
    void awaitReady(int index) {
        await(index, "a linearizable read", () -> client(index).linearizableProbe());
    }

    /// Waits until a node answers its status, as a learner does.
    void awaitStatus(int index) {
        await(index, "its status", () -> client(index).statusProbe());
    }

    private void await(int index, String what, Runnable call) {
        Await.until(
                node(index).name() + " answers " + what,
                LIMIT,
                () -> {
                    call.run();
                    return true;
                },
                () -> process(index).logTail(60));
    }

    /// The ends of all logs.
    String logTails() {
        return new ArrayList<>(processes.values())
                .stream().map(process -> process.logTail(60)).toList().toString();
    }

    static Machines etcd(Path directory, @Nullable TestCertificates tls) {
        return new Machines(new EtcdKind(false), 1, directory, tls);
    }

    @Override
    public void close() {
        processes.values().forEach(ServerProcess::close);
        clients.values().forEach(NodeClient::close);
        nodes.forEach(node -> node.stores().forEach(io.lattice.it.cluster.TestCluster::deleteTree));
    }
}
