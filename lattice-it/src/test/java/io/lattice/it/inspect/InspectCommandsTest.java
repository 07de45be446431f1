package io.lattice.it.inspect;

import static io.lattice.it.GrownCluster.bytes;
import static io.lattice.it.GrownCluster.putOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.gateway.wire.JsonText;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.console.LoadRate;
import io.lattice.proto.console.LoadView;
import io.lattice.proto.console.NamedUsage;
import io.lattice.proto.console.SpaceView;
import io.lattice.proto.console.VersionsView;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.WatchersRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `lattice status`, `du`, `top` and `history` against three nodes.
@Tag("faults")
class InspectCommandsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String CONTROL_CHARACTER = "[\\p{Cc}&&[^\n]]";

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = CLUSTERS.plain("inspected", new LatticeKind(LatticeKind.PATIENT_NODES), 3);
    }

    @BeforeEach
    void awaitAllNodes() {
        Clusters.restartEnded(cluster);
    }

    /// Returns a command line that names only the first node, and does so by etcdctl's variable.
    private static List<String> commandLine(String... arguments) {
        return Stream.of(
                        List.of("env", "ETCDCTL_ENDPOINTS=" + cluster.clientUrl(0), "COLUMNS=80"),
                        Tools.lattice(),
                        List.of(arguments))
                .flatMap(List::stream)
                .toList();
    }

    private static Command.Result lattice(String... arguments) {
        return Command.run(LIMIT, commandLine(arguments));
    }

    private static <B extends Message.Builder> B json(B builder, String... arguments)
            throws IOException {
        JsonFormat.parser().merge(lattice(arguments).orThrow().out(), builder);
        return builder;
    }

    private static long put(ByteString key, ByteString value) {
        return cluster.client(0)
                .kv(60)
                .put(PutRequest.newBuilder().setKey(key).setValue(value).build())
                .getHeader()
                .getRevision();
    }

    /// Waits for a status, because a busy machine may be in an election.
    private static String statusOnce(int exit, String pattern) {
        AtomicReference<Command.Result> last = new AtomicReference<>();
        Await.until(
                "the status matches " + pattern,
                LIMIT,
                () -> {
                    last.set(lattice("status"));
                    return last.get().exit() == exit
                            && Pattern.compile(pattern, Pattern.DOTALL)
                                    .matcher(last.get().out())
                                    .lookingAt();
                },
                () -> String.valueOf(last.get()));
        return last.get().out();
    }

    /// A new cluster records times once its members have agreed on their feature level.
    private static void awaitTimes() {
        Await.until(
                "revisions have times",
                LIMIT,
                () -> {
                    put(bytes("clock"), ByteString.EMPTY);
                    return json(VersionsView.newBuilder(), "history", "clock", "--json")
                                    .getVersions(0)
                                    .getVersion()
                                    .getSecond()
                            > 0;
                },
                cluster::logTails);
    }

    @Test
    void statusBeginsWithAVerdictAndWorksWithoutALeader() {
        assertThat(statusOnce(0, "The cluster.*n3 +up +g1")).containsPattern("default +g1");

        cluster.takeDown(2);
        assertThat(statusOnce(1, "PROBLEM: Node n3 [^\n]*One more failure stops group g1"))
                .contains("Start it again")
                .containsPattern("n3 +DOWN");

        cluster.takeDown(1);
        assertThat(statusOnce(1, "PROBLEM: Group g1 has no leader"))
                .contains("Start n2 and n3", "runs without its data", "lost-majority.md");
        assertThat(lattice("status", "--user=root:secret").out())
                .startsWith("PROBLEM: ")
                .contains("no leader");
        assertThat(lattice("du", "--command-timeout=5s").err())
                .contains("no leader; run `lattice status`");

        cluster.takeDown(0);
        assertThat(statusOnce(1, "PROBLEM: No endpoint responds"))
                .contains("the connection has failed");
    }

    @Test
    void aCommandFromAnArgumentFilePrintsOnlyItsResult() throws IOException {
        Path file = Files.writeString(CLUSTERS.directory("arguments"), "du --json\n");

        assertThat(lattice("@" + file).orThrow().out()).startsWith("{").doesNotContain("DEBUG");
    }

    @Test
    void historyShowsDeletionsTimesAndDiffs() throws IOException {
        awaitTimes();
        ByteString key = bytes("/story/config");
        put(key, bytes("{\"size\": 1}"));
        long changed = put(key, bytes("{\"size\": 2}"));
        put(bytes("/story/secrets/db"), bytes("hunter2"));
        cluster.client(0)
                .kv(60)
                .deleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(bytes("/story/"))
                                .setRangeEnd(bytes("/story0"))
                                .build());

        assertThat(lattice("history", "/story/config").orThrow().out())
                .containsSubsequence(
                        "deleted",
                        "revision " + changed + "  20",
                        "version 2",
                        "-  \"size\": 1",
                        "+  \"size\": 2",
                        "created");
        assertThat(lattice("history", "--prefix", "/story/").orThrow().out())
                .containsSubsequence(
                        "deleted 2 keys",
                        "created /story/secrets/db",
                        "a Secret",
                        "updated /story/config",
                        "+  \"size\": 2")
                .doesNotContain("hunter2");
        assertThat(lattice("history", "/story/secrets/db", "--show-secrets").orThrow().out())
                .contains("hunter2");
        VersionsView.Builder page =
                json(VersionsView.newBuilder(), "history", "/story/config", "--limit=1", "--json");
        assertThat(page.getVersionsCount()).isOne();
        assertThat(page.getOlder()).isEqualTo(changed);
        assertThat(
                        lattice(
                                        "history",
                                        "--prefix=/story/",
                                        "--only=deleted",
                                        "--exclude=/story/s")
                                .orThrow()
                                .out())
                .contains("deleted 1 key")
                .doesNotContain("secrets", "created");
        assertThat(lattice("history", "/story/").orThrow().out()).contains("add --prefix");
        assertThat(lattice("history", "/story/", "--prefix", "--at=2001-01-01").err())
                .contains("the history begins at");
    }

    @Test
    void hostileKeysAndValuesStayTextAndFitTheTerminal() {
        ByteString key =
                bytes("/odd/\u001b[2J\n")
                        .concat(ByteString.fromHex("ff"))
                        .concat(bytes("x".repeat(500) + "/k"));
        put(key, bytes("\u001b]0;title\u0007\r" + "y".repeat(1 << 20)));
        put(key, ByteString.fromHex("ff001b"));

        for (Command.Result result :
                List.of(
                        lattice("du", "/odd/"),
                        lattice("history", "--prefix", "/odd/"),
                        lattice("history", "--hex", HexFormat.of().formatHex(key.toByteArray())))) {
            assertThat(result.orThrow().out())
                    .doesNotContainPattern(CONTROL_CHARACTER)
                    .containsAnyOf("\\x1b[2J\\x0a\\xff", "\\u001b]0;title");
            assertThat(result.out().lines()).allMatch(line -> line.length() <= 80);
        }
    }

    /// Connects to a node from another host than the other clients, so that it is a client of its own.
    private static ManagedChannel connectFrom(String host, int node) {
        URI url = URI.create(cluster.clientUrl(node));
        return NettyChannelBuilder.forAddress(url.getHost(), url.getPort())
                .usePlaintext()
                .localSocketPicker(
                        new NettyChannelBuilder.LocalSocketPicker() {
                            @Override
                            public SocketAddress createSocketAddress(
                                    SocketAddress remote, Attributes attributes) {
                                return new InetSocketAddress(host, 0);
                            }
                        })
                .build();
    }

    @Test
    void underKubernetesLoadTopNamesARunawayClientAndDuItsPrefix() throws Exception {
        int valueBytes = 20_000;
        AtomicBoolean enough = new AtomicBoolean();
        Process kubeload =
                new ProcessBuilder(
                                Tools.pinned("kubeload").toString(),
                                "--endpoints=" + cluster.endpoints(),
                                "--rate=5",
                                "--duration=10m",
                                "--compact=false",
                                "write")
                        .redirectErrorStream(true)
                        .redirectOutput(
                                CLUSTERS.directory("inspected").resolve("kubeload.log").toFile())
                        .start();
        // The command knows nothing of this node at first.
        String host = "127.0.0.9";
        ManagedChannel channel = connectFrom(host, 2);
        KVGrpc.KVBlockingStub runaway =
                KVGrpc.newBlockingStub(channel).withDeadlineAfter(600, TimeUnit.SECONDS);
        CompletableFuture<Integer> puts =
                CompletableFuture.supplyAsync(
                        () -> {
                            int count = 0;
                            for (; !enough.get(); count++) {
                                runaway.put(
                                        putOf(
                                                        "/registry/runaway/%03d"
                                                                .formatted(count % 200),
                                                        "x".repeat(valueBytes))
                                                .build());
                            }
                            return count;
                        },
                        Thread::startVirtualThread);
        try {
            Await.until(
                    "top names the runaway's prefix first, and Kubernetes' too",
                    LIMIT,
                    () -> {
                        LoadView.Builder load =
                                json(LoadView.newBuilder(), "top", "--by=prefix", "--json");
                        return load.getNodesCount() == 3
                                && load.getRowsCount() > 2
                                && load.getRows(0).getName().equals("/registry/runaway/");
                    });
            Await.until(
                    "top names the runaway client first",
                    LIMIT,
                    () -> {
                        LoadRate first = json(LoadView.newBuilder(), "top", "--json").getRows(0);
                        // The other clients write much smaller values.
                        return first.getName().equals(host)
                                && Math.abs(
                                                first.getReceivedBytes() / first.getCalls()
                                                        - valueBytes)
                                        < valueBytes / 20;
                    });
            assertThat(lattice("top", "--seconds=1").orThrow().out())
                    .containsPattern("CLIENT +CALLS/S");
        } finally {
            enough.set(true);
            kubeload.destroyForcibly().waitFor();
        }

        long written = puts.join();
        channel.shutdownNow();
        NamedUsage largest =
                json(SpaceView.newBuilder(), "du", "/registry/", "--depth=1", "--json")
                        .getPrefixes(0);
        assertThat(largest.getName()).isEqualTo("/registry/runaway/");
        assertThat(largest.getUsage().getKeys()).isEqualTo(Math.min(200, written));
        assertThat(largest.getUsage().getLiveBytes() + largest.getUsage().getHistoryBytes())
                .isEqualTo(written * (valueBytes + "/registry/runaway/000".length()));
    }

    @Test
    void theLoadCountsEveryCallAndByteOfTheFastPathAndOfJson() {
        InspectGrpc.InspectBlockingStub inspect =
                InspectGrpc.newBlockingStub(cluster.client(1).channel());
        PutRequest put = putOf("/counted/k", "v").build();
        List<LoadRow> rows = new ArrayList<>();
        LoadResponse last = inspect.load(LoadRequest.getDefaultInstance());

        for (int i = 0; i < 5; i++) {
            cluster.client(1).kv(60).put(put);
            Command.run(
                            LIMIT,
                            List.of(
                                    "curl",
                                    "-sSf",
                                    "-d",
                                    JsonText.of(put),
                                    cluster.clientUrl(1) + "/v3/kv/put"))
                    .orThrow();
            last = inspect.load(LoadRequest.newBuilder().setFrom(last.getNext()).build());
            last.getRowsList().stream()
                    .filter(row -> row.getPrefix().equals(bytes("/counted/")))
                    .forEach(rows::add);
        }

        assertThat(rows.stream().mapToLong(LoadRow::getCalls).sum()).isEqualTo(10);
        assertThat(rows.stream().mapToLong(LoadRow::getReceivedBytes).sum())
                .isEqualTo(10L * put.getSerializedSize());
    }

    @Test
    void aWatcherThatDoesNotReadIsShownAsBehind() {
        InspectGrpc.InspectBlockingStub inspect =
                InspectGrpc.newBlockingStub(cluster.client(0).channel());
        try (NodeClient stalled =
                        NodeClient.connect(
                                cluster.node(0).host(), cluster.node(0).clientPort(), null);
                WatchRecorder watch = WatchRecorder.openUnread(stalled.channel())) {
            watch.create(WatchCreateRequest.newBuilder().setKey(bytes("/unread")));

            Await.until(
                    "the watcher is behind",
                    LIMIT,
                    () -> {
                        put(bytes("/unread"), bytes("x".repeat(300_000)));
                        return inspect
                                .watchers(WatchersRequest.getDefaultInstance())
                                .getStreamsList()
                                .stream()
                                .anyMatch(stream ->
                                        stream.getBehindRevisions() > 3
                                                && stream.getRanges(0)
                                                        .getKey()
                                                        .equals(bytes("/unread")));
                    });
        }

        Await.until(
                "the stream is gone",
                LIMIT,
                () -> inspect.watchers(WatchersRequest.getDefaultInstance()).getTotal() == 0);
    }

    @Test
    void inATerminalTopIsLiveAndRestoresTheScreen() throws Exception {
        Path screen = CLUSTERS.directory("inspected").resolve("screen");
        String command =
                commandLine("top").stream()
                        .map(word -> "'" + word + "'")
                        .collect(Collectors.joining(" "));
        Process top =
                new ProcessBuilder(
                                "env",
                                "TERM=xterm",
                                "script",
                                "-qefc",
                                "stty cols 60 rows 20; " + command,
                                "/dev/null")
                        .redirectErrorStream(true)
                        .redirectOutput(screen.toFile())
                        .start();
        try {
            for (Map.Entry<String, Character> step :
                    List.of(Map.entry("CLIENT", 'p'), Map.entry("PREFIX", 'q'))) {
                Await.until(
                        "the screen shows " + step.getKey(),
                        LIMIT,
                        () ->
                                Files.readString(screen, StandardCharsets.ISO_8859_1)
                                        .contains(step.getKey()));
                top.getOutputStream().write(step.getValue());
                top.getOutputStream().flush();
            }
            assertThat(top.waitFor(LIMIT) && top.exitValue() == 0).isTrue();
        } finally {
            top.destroyForcibly();
        }
        assertThat(Files.readString(screen))
                .containsSubsequence("\u001b[?1049h", "WRITES/S", "\u001b[?1049l")
                .doesNotContain("MAX MS");
    }

    @Test
    void againstAnEtcdTheCommandsSayWhatTheyNeed() {
        try (TestCluster etcd = CLUSTERS.plain("etcd", new EtcdKind(false), 1)) {
            for (String command : List.of("status", "du", "top", "history k", "console")) {
                Command.Result result =
                        lattice((command + " --endpoints=" + etcd.endpoints()).split(" "));
                assertThat(result.exit()).as(command).isOne();
                assertThat(result.err()).contains("they run etcd or an older version of Lattice");
            }
        }
    }

    @Test
    void bashCompletesCommandsAndOptions() throws IOException {
        Path script =
                Files.writeString(
                        CLUSTERS.directory("inspected").resolve("completion"),
                        lattice("completion", "bash").orThrow().out());
        String complete =
                ". \"$0\"; COMP_WORDS=(lattice du --de); COMP_CWORD=2; COMP_LINE='lattice du --de'; _complete_lattice; echo \"${COMPREPLY[@]}\"";

        assertThat(Command.run(LIMIT, List.of("bash", "-c", complete, script.toString())).out())
                .isEqualTo("--depth\n");
    }
}
