package io.lattice.it.cluster;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs a test cluster of one or more real servers and injects faults into them. Each server is a
/// process, unless it is [embedded][#embed]. Only the creating thread may use the cluster.
///
/// [#close()] stops every process and closes every client. The directory is kept so that the logs
/// can be read.
public final class TestCluster implements AutoCloseable {
    private static final Duration READY_LIMIT = Duration.ofSeconds(60);
    private static final Duration STOP_LIMIT = Duration.ofSeconds(40);
    private static final int LOG_LINES = 60;

    private final ServerKind kind;
    private final ServerKind.Layout layout;
    private final TestNetwork network;
    private final List<@Nullable ServerProcess> processes = new ArrayList<>();
    private final List<NodeClient> clients = new ArrayList<>();
    private final Map<String, NodeClient> otherClients = new ConcurrentHashMap<>();
    private final boolean[] wiped;
    private IntPredicate embedded = _ -> false;

    private TestCluster(ServerKind kind, ServerKind.Layout layout, TestNetwork network) {
        this.kind = kind;
        this.layout = layout;
        this.network = network;
        this.wiped = new boolean[layout.nodes().size()];
        for (NodeSpec node : layout.nodes()) {
            kind.prepare(node, layout);
            processes.add(null);
            clients.add(NodeClient.connect(node.host(), node.clientPort(), layout.tls()));
        }
    }

    /// The specification of a test cluster.
    ///
    /// @param nodes 1 or 3
    /// @param directory holds one folder for each node; created if absent
    /// @param tls whether all ports speak mutual TLS
    /// @param basePort node i has its ports from basePort + 10 i on; 0: any free ports
    public record Plan(
            ServerKind kind,
            int nodes,
            Path directory,
            boolean tls,
            int basePort,
            TestNetwork network) {

        /// Returns a plan for a plaintext cluster on free loopback ports.
        public static Plan plain(ServerKind kind, int nodes, Path directory) {
            return new Plan(kind, nodes, directory, false, 0, new LoopbackNetwork());
        }

        /// Returns a plan for a cluster with mutual TLS on free loopback ports.
        public static Plan secure(ServerKind kind, int nodes, Path directory) {
            return new Plan(kind, nodes, directory, true, 0, new LoopbackNetwork());
        }
    }

    /// Prepares the nodes without starting them.
    public static TestCluster prepare(Plan plan) {
        Path directory = plan.directory().toAbsolutePath();
        List<NodeSpec> nodes = new ArrayList<>();
        for (int i = 0; i < plan.nodes(); i++) {
            String name = "n" + (i + 1);
            int base = plan.basePort() + 10 * i;
            boolean any = plan.basePort() == 0;
            nodes.add(
                    new NodeSpec(
                            name,
                            plan.network().address(i),
                            any ? Ports.free() : base,
                            any ? Ports.free() : base + 1,
                            any ? Ports.free() : base + 2,
                            directory.resolve(name)));
        }
        TestCertificates tls = null;
        if (plan.tls()) {
            tls =
                    TestCertificates.create(
                            directory.resolve("tls"),
                            nodes.stream().map(NodeSpec::host).distinct().toList());
        }
        return new TestCluster(
                plan.kind(), new ServerKind.Layout("it", nodes, tls), plan.network());
    }

    /// Starts all nodes and waits until each serves a linearizable read.
    public static TestCluster start(Plan plan) {
        TestCluster cluster = prepare(plan);
        try {
            cluster.startAll();
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /// Starts all nodes and waits until each serves a linearizable read.
    public void startAll() {
        IntStream.range(0, size()).forEach(this::startNode);
        awaitReady();
    }

    /// Lets some of Lattice's nodes run [in this JVM][ServerProcess#embed] from their next start on. A
    /// node with variables, limits or a network namespace of its own remains a process.
    public void embed(IntPredicate nodes) {
        embedded = nodes;
    }

    public int size() {
        return layout.nodes().size();
    }

    public NodeSpec node(int index) {
        return layout.nodes().get(index);
    }

    public TestNetwork network() {
        return network;
    }

    /// Returns the certificates, or null for a plaintext cluster.
    public @Nullable TestCertificates tls() {
        return layout.tls();
    }

    /// Returns the client for one node.
    public NodeClient client(int index) {
        return clients.get(index);
    }

    /// Returns a client for one node that presents another certificate of [#tls].
    public NodeClient client(int index, String certificate) {
        NodeSpec node = node(index);
        NodeClient client =
                otherClients.computeIfAbsent(
                        index + " " + certificate,
                        _ ->
                                NodeClient.connect(
                                        node.host(), node.clientPort(), layout.tls(), certificate));
        client.channel().resetConnectBackoff();
        return client;
    }

    public String clientUrl(int index) {
        return node(index).clientUrl(layout.tls() != null);
    }

    /// Returns all client URLs, separated by commas as etcdctl expects.
    public String endpoints() {
        return IntStream.range(0, size())
                .mapToObj(this::clientUrl)
                .collect(Collectors.joining(","));
    }

    /// Starts the node and returns at once.
    public void startNode(int index) {
        startNode(index, List.of());
    }

    /// Starts a node without data as a new cluster, even if its backup location has a backup.
    public void startAnew(int index) {
        startNode(index, List.of("--force-new-cluster"));
        awaitReady(index);
    }

    private void startNode(int index, List<String> options) {
        NodeSpec node = node(index);
        ServerProcess old = processes.get(index);
        if (old != null && old.isAlive()) {
            throw new IllegalStateException(node.name() + " is running already");
        }
        List<String> command = new ArrayList<>(network.prefix(index));
        command.addAll(kind.command(node, layout, wiped[index]));
        command.addAll(options);
        Map<String, String> environment = kind.environment(node);
        processes.set(
                index,
                embedded.test(index) && environment.isEmpty()
                        ? ServerProcess.embed(node.name(), command, node.log())
                        : ServerProcess.start(node.name(), command, environment, node.log()));
        wiped[index] = false;
    }

    /// Returns the node's process.
    ///
    /// @throws IllegalStateException if the node was never started
    public ServerProcess process(int index) {
        ServerProcess process = processes.get(index);
        if (process == null) {
            throw new IllegalStateException(node(index).name() + " was never started");
        }
        return process;
    }

    /// Sends SIGKILL.
    public void kill(int index) {
        process(index).kill();
    }

    /// Moves the leadership to a node. A test that harms the leader then needs a process only for that node.
    ///
    /// @return the given index
    public int makeLeader(int index) {
        Await.until(
                node(index).name() + " leads",
                READY_LIMIT,
                () -> {
                    int leader = leaderOrMinus1();
                    if (leader >= 0 && leader != index) {
                        long id = client(index).statusProbe().getHeader().getMemberId();
                        var _ =
                                client(leader)
                                        .maintenance(10)
                                        .moveLeader(
                                                MoveLeaderRequest.newBuilder()
                                                        .setTargetID(id)
                                                        .build());
                    }
                    return leader == index;
                },
                this::logTails);
        return index;
    }

    /// Kills the leader and waits for another one.
    ///
    /// @return the index of the killed node
    public int killLeader() {
        int leader = awaitLeader();
        kill(leader);
        awaitLeader();
        return leader;
    }

    /// Sends SIGKILL to all nodes before it waits for the end of any.
    public void killAll() {
        started().forEach(ServerProcess::requireOwnProcess);
        takeAllDown();
    }

    /// Ends a node, for a test that only needs it to be absent. A process is killed, and an embedded
    /// node is stopped.
    public void takeDown(int index) {
        process(index).close();
    }

    /// [Takes all nodes down][#takeDown] at once.
    public void takeAllDown() {
        ServerProcess.closeAll(started().toList());
    }

    private Stream<ServerProcess> started() {
        return processes.stream().filter(Objects::nonNull);
    }

    /// Sends SIGSTOP: the process keeps its connections and does nothing.
    public void pause(int index) {
        process(index).signal("STOP");
    }

    /// Sends SIGCONT.
    public void resume(int index) {
        process(index).signal("CONT");
    }

    /// Sends SIGTERM and waits for a clean end.
    public void terminate(int index) {
        process(index).terminate(STOP_LIMIT);
    }

    /// Injects a fault into subsequent syncs of the node's Raft log.
    ///
    /// @throws IllegalStateException if the servers were started without disk faults
    public void breakLogDisk(int index, DiskFaults.Mode mode) {
        // The directory also holds files that a node can do without, so a one-time failure must hit
        // the log itself.
        String files = mode == DiskFaults.Mode.FAIL_ONCE ? "/*/log_*" : "/*";
        diskFaults().inject(node(index), mode, node(index).directory().resolve("wal") + files);
    }

    /// Removes the node's disk fault.
    public void healDisks(int index) {
        diskFaults().heal(node(index));
    }

    private DiskFaults diskFaults() {
        if (kind instanceof LatticeKind lattice && lattice.diskFaults() != null) {
            return lattice.diskFaults();
        }
        throw new IllegalStateException("the servers were started without disk faults");
    }

    /// Removes the data and the Raft log of a node that is not running.
    public void wipe(int index) {
        if (process(index).isAlive()) {
            throw new IllegalStateException(node(index).name() + " is running");
        }
        node(index).stores().forEach(TestCluster::deleteTree);
        kind.prepare(node(index), layout);
        wiped[index] = true;
    }

    /// Removes a folder and everything in it; one that is not there is fine.
    public static void deleteTree(Path root) {
        if (!Files.exists(root)) {
            return;
        }
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + root, e);
        }
    }

    /// Waits until every node serves a linearizable read.
    public void awaitReady() {
        for (int i = 0; i < size(); i++) {
            awaitReady(i);
        }
    }

    /// Waits until the node serves a linearizable read. Fails immediately if its process has
    /// exited.
    public void awaitReady(int index) {
        NodeClient client = clients.get(index);
        Await.until(
                node(index).name() + " answers a linearizable read",
                READY_LIMIT,
                () -> {
                    if (!process(index).isAlive()) {
                        throw new NodeEndedError(process(index).logTail(LOG_LINES));
                    }
                    return client.linearizableProbe().getHeader().getRevision() > 0;
                },
                this::logTails);
    }

    /// Waits until a node reports itself as leader, and returns its index.
    public int awaitLeader() {
        int[] found = {-1};
        Await.until(
                "a node says that it is the leader",
                READY_LIMIT,
                () -> {
                    found[0] = leaderOrMinus1();
                    return found[0] >= 0;
                },
                this::logTails);
        return found[0];
    }

    /// Returns the index of the node that claims leadership in the highest term, or -1. Ignores
    /// nodes that do not respond within two seconds.
    public int leaderOrMinus1() {
        int leader = -1;
        long term = -1;
        for (int i = 0; i < size(); i++) {
            StatusResponse status = statusOrNull(i);
            if (status != null
                    && status.getLeader() != 0
                    && status.getLeader() == status.getHeader().getMemberId()
                    && status.getRaftTerm() > term) {
                leader = i;
                term = status.getRaftTerm();
            }
        }
        return leader;
    }

    private @Nullable StatusResponse statusOrNull(int index) {
        ServerProcess process = processes.get(index);
        if (process == null || !process.isAlive()) {
            return null;
        }
        try {
            return clients.get(index).statusProbe();
        } catch (StatusRuntimeException unreachable) {
            return null;
        }
    }

    /// Returns the last lines of every node's log.
    public String logTails() {
        return started()
                .map(process -> process.logTail(LOG_LINES))
                .collect(Collectors.joining(System.lineSeparator()));
    }

    @Override
    public void close() {
        // An embedded node would wait for its clients' calls.
        clients.forEach(NodeClient::close);
        otherClients.values().forEach(NodeClient::close);
        takeAllDown();
        network.close();
    }

    /// Thrown when a node's process exits before becoming ready, which makes further waiting
    /// pointless.
    public static final class NodeEndedError extends Error {
        private static final long serialVersionUID = 1;

        NodeEndedError(String message) {
            super(message);
        }
    }
}
