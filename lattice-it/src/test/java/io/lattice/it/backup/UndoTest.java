package io.lattice.it.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `lattice undo` on a real node that backs up to a folder. Each test has a prefix of its own. In
/// keys and values, each character stands for one byte.
class UndoTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int SOME_LEFT_ALONE = 3;
    private static final String LEASED = "--include-leased";

    private static TestCluster cluster;
    private static NodeClient node;
    private static Path backup;
    private static Path work;

    @BeforeAll
    static void startNode() throws IOException {
        backup = Files.createDirectories(CLUSTERS.directory("backup")).toAbsolutePath();
        work = Files.createDirectories(CLUSTERS.directory("work"));
        String section = "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(backup);
        cluster = CLUSTERS.plain("node", new LatticeKind(section), 1);
        node = cluster.client(0);
        put("first", "value");
        awaitBackup();
    }

    @Test
    void aDeletionIsFoundAndReversedAndWatchersSeeTheKeysReturn() {
        node.grantWithKeys(0x10, 600, "watched/leased/", 2_500);
        put("watched/\u00ff\0\u001b[2J\n\\", "\0\u00fe");
        Map<String, String> before = contents("watched/");
        long mistake = delete("watched/");

        try (WatchRecorder watch = WatchRecorder.open(node.channel())) {
            watch.create(
                    WatchCreateRequest.newBuilder()
                            .setKey(bytes("watched/"))
                            .setRangeEnd(endOf("watched/"))
                            .setStartRevision(mistake + 1));
            String listed = undo("--list", "--prefix=watched/").orThrow().out();
            String planned = undo("--revision=" + mistake, "--dry-run").orThrow().out();
            assertThat(node.revision()).isEqualTo(mistake);
            String done = undo("--revision=" + mistake, LEASED, "--yes").orThrow().out();

            assertThat(listed).containsPattern(mistake + " +2501 +watched/leased/000000\n");
            assertThat(planned).contains("restore    watched/\\xff\\x00\\x1b[2J\\x0a\\\\\n");
            assertThat(done).contains("to be restored: 2501", "keys written: 2501");
            assertThat(contents("watched/")).isEqualTo(before);
            watch.await("all keys return", seen -> seen.events(0).size() == before.size());
            assertThat(watch.events(0)).allMatch(event -> event.getType() == Event.EventType.PUT);
        }
    }

    @Test
    @Tag(Needs.GO)
    void keysThatChangedSinceTheRevisionOrSinceThePlanAreLeftAlone() throws IOException {
        for (String key : List.of("changed", "deleted", "early", "late", "removed")) {
            put("mixed/" + key, "old");
        }
        node.grantWithKeys(0x20, 600, "mixed/lease/early", 2);
        node.grantWithKeys(0x21, 600, "mixed/lease/late", 5);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : List.of("changed", "created", "early", "late", "removed")) {
            txn.addSuccessBuilder().setRequestPut(putOf("mixed/" + key, "wrong"));
        }
        txn.addSuccess(deleteOf("mixed/deleted")).addSuccess(deleteOf("mixed/lease/"));
        long mistake = node.kv(10).txn(txn.build()).getHeader().getRevision();
        put("mixed/early", "theirs");
        delete("mixed/removed");
        revoke(0x20);

        Command.Result result;
        try (TxnRelay relay =
                TxnRelay.ofWrites(
                        node,
                        (number, pass) -> {
                            if (number == 1) {
                                put("mixed/late", "theirs");
                                revoke(0x21);
                            }
                            return pass.get();
                        })) {
            result = undoAt(relay.url(), "--revision=" + mistake, LEASED, "--yes");
        }

        assertThat(result.exit()).as(result.err()).isEqualTo(SOME_LEFT_ALONE);
        assertThat(result.out())
                .contains(
                        "conflict   mixed/early\n",
                        "conflict   mixed/late\n",
                        "conflict   mixed/removed\n",
                        "no lease   mixed/lease/early000001\n",
                        "no lease   mixed/lease/late000004\n",
                        "keys written: 3, already back: 0, left alone: 10");
        assertThat(contents("mixed/"))
                .isEqualTo(
                        Map.of(
                                "mixed/changed", "old 0",
                                "mixed/deleted", "old 0",
                                "mixed/early", "theirs 0",
                                "mixed/late", "theirs 0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"history", "backup", "both"})
    void aKeyThatWasCreatedAndDeletedAgainStaysDeleted(String source) {
        String prefix = "again/" + source + "/";
        put(prefix + "lost", "old");
        put(prefix + "retired", "old");
        long mistake = delete(prefix);
        put(prefix + "retired", "new");
        if (source.equals("both")) {
            awaitBackup();
            compact();
        }
        delete(prefix + "retired");
        put("again/other", "value");
        if (source.equals("backup")) {
            awaitBackup();
            compact();
        }

        Command.Result result = undo("--revision=" + mistake, "--from=" + backup, "--yes");

        assertThat(result.exit()).as(result.err()).isEqualTo(SOME_LEFT_ALONE);
        assertThat(result.out())
                .contains("conflict   " + prefix + "retired\n")
                .doesNotContain("warning");
        assertThat(contents(prefix)).containsOnlyKeys(prefix + "lost");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("faults")
    void aKeyThatIsCreatedAndDeletedDuringTheUndoStaysDeleted(boolean whilePlanning)
            throws IOException {
        String prefix = "during/" + whilePlanning + "/";
        put(prefix + "lost", "old");
        put(prefix + "retired", "old");
        long mistake = delete(prefix);
        TxnRelay.Hook hook =
                (number, pass) -> {
                    if (number == 1) {
                        put(prefix + "retired", "new");
                        delete(prefix + "retired");
                    }
                    return pass.get();
                };

        try (TxnRelay relay =
                whilePlanning ? TxnRelay.ofReads(node, hook) : TxnRelay.ofWrites(node, hook)) {
            assertThat(undoAt(relay.url(), "--revision=" + mistake, "--yes").out())
                    .contains("conflict   " + prefix + "retired\n", "keys written: 1,");
        }

        assertThat(contents(prefix)).containsOnlyKeys(prefix + "lost");
        assertThat(node.revision()).isEqualTo(mistake + (whilePlanning ? 3 : 4));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keysOfLivingLeasesAreListedAndLeftAlone(boolean oneRevision) {
        String prefix = "locks/" + oneRevision + "/";
        long lease = oneRevision ? 0x60 : 0x61;
        node.grantWithKeys(lease, 600, prefix + "released", 1);
        long good = put(prefix + "claimed", "old");
        TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(deleteOf(prefix + "released"));
        txn.addSuccessBuilder().setRequestPut(putOf(prefix + "claimed", "new").setLease(lease));
        txn.addSuccessBuilder().setRequestPut(putOf(prefix + "held", "").setLease(lease));
        txn.addSuccessBuilder().setRequestPut(putOf(prefix + "plain", "wrong"));
        long mistake = node.kv(10).txn(txn.build()).getHeader().getRevision();

        Command.Result result =
                undo(
                        oneRevision ? "--revision=" + mistake : "--to-revision=" + good,
                        "--prefix=" + prefix,
                        "--yes");

        assertThat(result.exit()).as(result.err()).isEqualTo(SOME_LEFT_ALONE);
        assertThat(result.out())
                .contains("leased     " + prefix + "held\n", "left alone: 3", LEASED);
        assertThat(contents(prefix))
                .isEqualTo(
                        Map.of(prefix + "claimed", "new " + lease, prefix + "held", " " + lease));
    }

    @Test
    void compactedDeletionsAreListedFromTheBackup() {
        for (String key : List.of("listed/a", "listed/b", "listed0")) {
            put(key, "old");
        }
        long older = delete("listed");
        put("listed/c", "old");
        awaitBackup();
        compact();
        long newer = delete("listed/");

        String out = undo("--list", "--prefix=listed/", "--from=" + backup).orThrow().out();

        assertThat(out).containsPattern(newer + " +1 +listed/c\n +" + older + " +2 +listed/a\n");
    }

    @Test
    void thePlanSaysHowManyLaterRevisionsTheBackupLacks() throws IOException {
        put("gap/lost", "old");
        long mistake = delete("gap/");
        awaitBackup();
        // The node keeps replacing its notes beside the tenant's folder, which would make cp fail.
        Path older = Files.createDirectory(CLUSTERS.directory("older-backup"));
        Command.run(LIMIT, List.of("cp", "-a", backup + "/default", older.toString())).orThrow();
        for (int i = 0; i < 3; i++) {
            put("gap0", "value");
        }
        compact();

        String out = undo("--revision=" + mistake, "--from=" + older, "--yes").orThrow().out();

        assertThat(out)
                .contains(
                        "2 of the later revisions are neither in the cluster's history nor in the backup");
        assertThat(contents("gap/")).containsOnlyKeys("gap/lost");
    }

    @Test
    @Tag("faults")
    void aKilledUndoIsFinishedByAnotherThatLosesAResponse() throws IOException {
        node.grantWithKeys(0x30, 600, "killed/", 400);
        Map<String, String> before = contents("killed/");
        String[] options = {"--revision=" + delete("killed/"), LEASED, "--yes"};
        CompletableFuture<ServerProcess> first = new CompletableFuture<>();
        try (TxnRelay relay =
                        TxnRelay.ofWrites(
                                node,
                                (_, pass) -> {
                                    var response = pass.get();
                                    first.join().kill();
                                    return response;
                                });
                ServerProcess undo =
                        ServerProcess.start(
                                "undo",
                                command(relay.url(), options),
                                Map.of(),
                                CLUSTERS.directory("killed.log"))) {
            first.complete(undo);
            assertThat(undo.awaitExit(LIMIT)).isNotZero();
        }
        assertThat(contents("killed/")).hasSize(127);

        Command.Result second;
        try (TxnRelay relay =
                TxnRelay.ofWrites(
                        node,
                        (number, pass) -> {
                            var response = pass.get();
                            if (number == 1) {
                                throw Status.UNAVAILABLE.asRuntimeException();
                            }
                            return response;
                        })) {
            second = undoAt(relay.url(), options).orThrow();
        }

        assertThat(second.out()).contains("keys written: 146, already back: 254, left alone: 0");
        assertThat(contents("killed/")).isEqualTo(before);
        assertThat(work).isEmptyDirectory();
    }

    @Test
    @Tag("faults")
    void theBackupTakesOverWhenTheHistoryIsCompactedDuringThePlanning() throws IOException {
        node.grantWithKeys(0x40, 600, "compacted/", 300);
        put("compacted/\u00ff", "\0");
        Map<String, String> before = contents("compacted/");
        long mistake = delete("compacted/");
        awaitBackup();

        Command.Result result;
        try (TxnRelay relay =
                TxnRelay.ofReads(
                        node,
                        (number, pass) -> {
                            if (number == 4) {
                                compact();
                            }
                            return pass.get();
                        })) {
            result =
                    undoAt(
                            relay.url(),
                            "--revision=" + mistake,
                            "--from=" + backup,
                            LEASED,
                            "--yes");
        }

        assertThat(result.orThrow().out()).contains("from the backup", "keys written: 301,");
        assertThat(contents("compacted/")).isEqualTo(before);
        assertThat(work).isEmptyDirectory();
        assertFails(1, "pass --from URL or --config FILE", "--revision=" + mistake, "--yes");
    }

    @Test
    void aPrefixGoesBackToATimeFromTheHistoryAndFromTheBackup() {
        for (int i = 0; i < 3; i++) {
            put("timed/large" + i, String.valueOf(i).repeat(700_000));
        }
        put("timed/changed", "old");
        put("timed/same", "old");
        Map<String, String> before = contents("timed/");
        long moment = Instant.now().getEpochSecond() + 1;
        Await.until("the second begins", LIMIT, () -> Instant.now().getEpochSecond() >= moment);

        for (String source : List.of("history", "backup")) {
            delete("timed/large");
            put("timed/changed", "wrong");
            put("timed/created", "wrong");
            put("timed0", source);
            if (source.equals("backup")) {
                awaitBackup();
                compact();
            }

            Command.Result result =
                    undo("--to=@" + moment, "--prefix=timed/", "--from=" + backup, "--yes");

            assertThat(result.orThrow().out()).contains("from the " + source, "keys written: 5,");
            assertThat(contents("timed/")).isEqualTo(before);
            assertThat(contents("timed0")).containsValue(source + " 0");
        }
    }

    @Test
    void theHeartbeatsOfKubernetesGoBackOnlyIfThePrefixNamesThem() {
        put("/registry/leases/a", "old");
        long moment = put("/registry/pods/a", "old");
        for (String key : List.of("leases/a", "pods/a", "pods/b")) {
            put("/registry/" + key, "new");
        }

        String out = undo("--to-revision=" + moment, "--yes").orThrow().out();

        assertThat(out).contains("Kubernetes keeps renewing them: 1", "finalizers");
        assertThat(contents("/registry/"))
                .isEqualTo(Map.of("/registry/leases/a", "new 0", "/registry/pods/a", "old 0"));

        undo("--to-revision=" + moment, "--prefix=/registry/leases/", "--yes").orThrow();

        assertThat(contents("/registry/leases/")).containsValue("old 0");
    }

    @Test
    @Tag(Needs.UTIL_LINUX)
    void onlyAYesAtATerminalConfirms() {
        put("asked/a", "old");
        long mistake = delete("asked/");
        List<String> command = command(cluster.clientUrl(0), "--revision=" + mistake);
        String line = command.stream().map("'%s'"::formatted).collect(Collectors.joining(" "));
        List<String> atTerminal = List.of("script", "-qec", line, "/dev/null");

        Command.Result piped = Command.run(LIMIT, command, "yes\n");
        Command.Result declined = Command.run(LIMIT, atTerminal, "no\n");

        assertThat(piped.exit()).isNotZero();
        assertThat(piped.err()).contains("--yes");
        assertThat(declined.exit()).isNotZero();
        assertThat(declined.out()).contains("asked/a", "nothing was changed");
        assertThat(node.revision()).isEqualTo(mistake);

        Command.run(LIMIT, atTerminal, "yes\n").orThrow();

        assertThat(contents("asked/")).containsKey("asked/a");
    }

    @Test
    void badInputChangesNothing() {
        long last = put("bad/a", "value");

        assertFails(2, "--revision", "--yes");
        assertFails(2, "invalid time \"soon\"", "--to=soon", "--yes");
        assertFails(1, "expected a revision from 2 to", "--revision=" + (last + 1), "--yes");
        assertFails(1, "expected a revision from 1 to", "--to-revision=0", "--yes");
        assertFails(
                1, "2001-01-01T00:00:00Z", "--to=2001-01-01T00:00Z", "--from=" + backup, "--yes");

        assertThat(node.revision()).isEqualTo(last);
    }

    @Test
    @Tag(Needs.GO)
    void aUserOfOnePrefixCanUndoWithinSmallLimits() {
        String limits = "[limits]\ntxn_ops = 8\nrequest_bytes = 4096\n";
        TestCluster small = CLUSTERS.plain("small", new LatticeKind(limits), 1);
        NodeClient client = small.client(0);
        client.grantWithKeys(0x50, 600, "theirs/", 1);
        for (int i = 0; i < 30; i++) {
            var _ = client.kv(10).put(putOf("own/" + i, "x".repeat(i * 100)).build());
        }
        var _ = client.kv(10).put(putOf("own/large", "x".repeat(4_050)).build());
        var _ = client.kv(10).put(putOf("own/shared", "x").setLease(0x50).build());
        var _ = client.kv(10).put(putOf("own.readable", "x").build());
        var _ = client.kv(10).deleteRange(deleteOf("own").getRequestDeleteRange());
        String revision = "--revision=" + client.revision();
        for (String call :
                List.of(
                        "user add root:secret",
                        "user grant-role root root",
                        "user add ada:secret",
                        "role add own",
                        "role grant-permission own --prefix read own",
                        "role grant-permission own --prefix readwrite own/",
                        "user grant-role ada own",
                        "auth enable")) {
            Etcdctl.of(small, 0).run(call.split(" ")).orThrow();
        }

        String url = small.clientUrl(0);
        Command.Result all = undoAt(url, "--user=ada:secret", revision, "--yes");
        Command.Result own =
                undoAt(url, "--user=ada:secret", revision, "--prefix=own", LEASED, "--yes");

        assertThat(all.exit()).isEqualTo(1);
        assertThat(all.err()).contains("permission denied", "--prefix");
        assertThat(own.exit()).as(own.err()).isEqualTo(SOME_LEFT_ALONE);
        assertThat(own.out())
                .contains(
                        "too large  own/large\n",
                        "denied     own/shared\n",
                        "denied     own.readable\n",
                        "keys written: 30,");
    }

    @Test
    void anUndoThatDoesNotFitTheQuotaWritesNothing() {
        TestCluster tight =
                CLUSTERS.plain(
                        "tight", new LatticeKind("[limits]\nbackend_quota_bytes = 4194304\n"), 1);
        NodeClient client = tight.client(0);
        Random random = new Random(1);
        byte[] noise = new byte[100_000];
        for (int i = 0; i < 25; i++) {
            random.nextBytes(noise);
            var _ =
                    client.kv(10)
                            .put(
                                    putOf("noise/" + i, "")
                                            .setValue(ByteString.copyFrom(noise))
                                            .build());
            var _ = client.kv(10).put(putOf("text/" + i, "x".repeat(noise.length)).build());
        }
        var _ = client.kv(10).deleteRange(deleteOf("noise/").getRequestDeleteRange());
        var _ = client.kv(10).deleteRange(deleteOf("text/").getRequestDeleteRange());
        long last = client.revision();
        // Until it is flushed, the text counts with its full size.
        var _ =
                MaintenanceGrpc.newBlockingStub(client.channel())
                        .defragment(DefragmentRequest.getDefaultInstance());

        Command.Result refused = undoAt(tight.clientUrl(0), "--revision=" + (last - 1), "--yes");
        long afterRefusal = client.revision();
        Command.Result compressible = undoAt(tight.clientUrl(0), "--revision=" + last, "--yes");

        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.err())
                .contains("does not fit", "lattice tenant set default --stored-bytes 7MiB");
        assertThat(afterRefusal).isEqualTo(last);
        assertThat(compressible.orThrow().out()).contains("keys written: 25,");
    }

    private static void assertFails(int exit, String message, String... options) {
        Command.Result result = undo(options);
        assertThat(result.err()).contains(message);
        assertThat(result.exit()).as(result.err()).isEqualTo(exit);
    }

    private static Command.Result undo(String... options) {
        return undoAt(cluster.clientUrl(0), options);
    }

    private static Command.Result undoAt(String url, String... options) {
        return Command.run(LIMIT, command(url, options));
    }

    private static List<String> command(String url, String... options) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("undo", "--endpoints=" + url, "--work-dir=" + work));
        command.addAll(List.of(options));
        return command;
    }

    private static void awaitBackup() {
        Await.until(
                "the backup has every revision",
                LIMIT,
                () -> {
                    TenantBackup tenant =
                            AdminGrpc.newBlockingStub(node.channel())
                                    .backupStatus(BackupStatusRequest.getDefaultInstance())
                                    .getTenants(0);
                    return tenant.getRestorable()
                            && tenant.getMark().getRevision() == tenant.getRevision();
                });
    }

    private static void compact() {
        var _ =
                node.kv(10)
                        .compact(
                                CompactionRequest.newBuilder()
                                        .setRevision(node.revision())
                                        .build());
    }

    private static void revoke(long lease) {
        Etcdctl.of(cluster, 0).run("lease", "revoke", Long.toHexString(lease)).orThrow();
    }

    private static long put(String key, String value) {
        return node.kv(10).put(putOf(key, value).build()).getHeader().getRevision();
    }

    private static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    private static long delete(String prefix) {
        DeleteRangeRequest request = deleteOf(prefix).getRequestDeleteRange();
        return node.kv(10).deleteRange(request).getHeader().getRevision();
    }

    private static RequestOp deleteOf(String prefix) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(bytes(prefix))
                                .setRangeEnd(endOf(prefix)))
                .build();
    }

    /// Returns the value and the lease of each key with a prefix.
    private static Map<String, String> contents(String prefix) {
        RangeRequest request =
                RangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(endOf(prefix)).build();
        Map<String, String> contents = new TreeMap<>();
        for (KeyValue key : node.kv(10).range(request).getKvsList()) {
            contents.put(
                    key.getKey().toString(ISO_8859_1),
                    key.getValue().toString(ISO_8859_1) + " " + key.getLease());
        }
        return contents;
    }

    private static ByteString endOf(String prefix) {
        return bytes(prefix + "\u00ff\u00ff");
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFrom(text, ISO_8859_1);
    }
}
