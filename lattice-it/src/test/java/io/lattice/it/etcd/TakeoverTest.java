package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/// `bin/etcd` is started on the directories of a real etcd, and on those that etcdutl has restored.
@Tag(Needs.GO)
@Tag(Needs.CURL)
@Tag("faults")
class TakeoverTest {
    private static final String ROOT = "--user=root:secret";

    /// With this option, puts reach etcd's database only when it stops cleanly.
    private static final String LAZY_DATABASE = "--backend-batch-interval=1h";

    /// With this option, a member raises shorter TTLs to 75 s.
    private static final String SLOW_ELECTION = "--election-timeout=50000";

    private static final String BCRYPT = "\\$2a\\$\\d\\d\\$[./A-Za-z0-9]{53}";

    private EtcdMembers members;

    @BeforeEach
    void prepare(TestInfo test) throws IOException {
        members = new EtcdMembers("takeover-" + test.getTestMethod().orElseThrow().getName());
    }

    @AfterEach
    void stop() {
        members.close();
    }

    /// Kubernetes' manual restores without naming the member, and then starts it with its old options.
    @Test
    void aDirectoryThatEtcdutlHasRestoredIsServed() throws IOException {
        restore(snapshotWith("saved"), 0);

        members.start(0, "n0", cluster(1));

        assertThat(value(0)).isEqualTo("saved");
        Path member = members.data(0).resolve("member");
        assertThat(member.resolve("wal")).isDirectory();
        assertThat(member.resolve("snap/db/README")).content().contains("not a backup");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(member)))
                .isEqualTo("rwx------");
        assertThat(etcdutl("snapshot", "status", member.resolve("snap/db").toString()).exit())
                .isNotZero();

        members.await(0, "put", "k", "later");
        members.start(0, "n0", cluster(1));
        assertThat(value(0)).isEqualTo("later");

        members.kill(0);
        Files.move(member, members.path("removed"));
        members.start(0, "n0", cluster(1));
        assertThat(value(0)).isEmpty();
    }

    /// The database is replaced by an early copy, so that every kind of request is only in the log.
    @Test
    void whatOnlyTheLogHasIsAppliedAsEtcdAppliedIt() throws IOException {
        String log = "--wal-dir=" + members.path("log");
        Path database = members.data(0).resolve("member/snap/db");
        members.startEtcd(0, "n0", cluster(1), log);
        members.await(0, "put", "k", "first");
        members.stop(0);
        Path early = Files.copy(database, members.path("early.db"));
        members.startEtcd(0, "n0", cluster(1), log);
        writeEveryKind();
        List<String> expected = contents();
        long term = header(0).get("raft_term").getAsLong();
        members.kill(0);
        Files.copy(early, database, StandardCopyOption.REPLACE_EXISTING);

        members.start(0, "n0", cluster(1), log);

        assertThat(contents()).isEqualTo(expected);
        assertThat(header(0).get("raft_term").getAsLong()).isGreaterThan(term);
        Path original = members.data(0).resolve("before-lattice");
        assertThat(original.resolve("member/snap/db")).hasSameBinaryContentAs(early);

        members.startEtcd(0, "n0", cluster(1), log, "--data-dir=" + original);
        assertThat(contents()).isEqualTo(expected);
    }

    private void writeEveryKind() {
        String kept = members.await(0, "lease", "grant", "600").split(" ")[1];
        String revoked = members.await(0, "lease", "grant", "700").split(" ")[1];
        for (String command :
                List.of(
                        "put kept 1 --lease=" + kept,
                        "put revoked 1 --lease=" + revoked,
                        "put gone 1",
                        "compaction 4",
                        "del gone",
                        "lease revoke " + revoked,
                        "put k --ignore-value",
                        "user add root:secret",
                        "user grant-role root root",
                        "user add reader:old",
                        "user add former --no-password",
                        "role add some",
                        "role add former",
                        "role grant-permission some readwrite k",
                        "role grant-permission some read a z",
                        "role revoke-permission some a z",
                        "user grant-role reader some",
                        "user grant-role reader former",
                        "user revoke-role reader former",
                        "role delete former",
                        "user delete former",
                        "auth enable",
                        "auth disable " + ROOT,
                        "auth enable",
                        "put k allowed --user=reader:old")) {
            members.etcdctl(0).run(command.split(" ")).orThrow();
        }
        assertThat(members.etcdctl(0).run("put", "denied", "1", "--user=reader:old").exit())
                .isOne();
        assertThat(members.etcdctl(0).run("put", "k", "1", "--lease=1", ROOT).exit()).isOne();
    }

    private List<String> contents() {
        JsonObject header = header(0);
        JsonObject hash =
                JsonParser.parseString(members.await(0, "endpoint", "hashkv", "-w", "json", ROOT))
                        .getAsJsonArray()
                        .get(0)
                        .getAsJsonObject()
                        .getAsJsonObject("HashKV");
        List<String> contents = new ArrayList<>();
        Stream.of("cluster_id", "member_id", "revision")
                .forEach(it -> contents.add(it + header.get(it)));
        Stream.of("hash", "compact_revision").forEach(it -> contents.add(it + hash.get(it)));
        for (String command :
                List.of(
                        "get --from-key a",
                        "get gone --rev=5",
                        "lease list",
                        "user list",
                        "user get reader",
                        "role list",
                        "role get some",
                        "auth status",
                        "member list")) {
            contents.add(members.await(0, (command + " " + ROOT).split(" ")));
        }
        return contents;
    }

    private JsonObject header(int member) {
        return JsonParser.parseString(members.await(member, "get", "k", "-w", "json", ROOT))
                .getAsJsonObject()
                .getAsJsonObject("header");
    }

    @Test
    void killedMembersAgreeOnWhatAMajorityHasAndTheLaggingOneFetchesIt() {
        members.startEtcd(0, "n0", cluster(3), LAZY_DATABASE);
        members.startEtcd(1, "n1", cluster(3));
        members.startEtcd(2, "n2", cluster(3));
        IntStream.range(0, 3).forEach(member -> members.await(member, "put", "k", "old"));
        String list = members.await(2, "member", "list");
        members.kill(2);
        members.await(0, "lease", "grant", "600");
        members.await(0, "put", "k", "acknowledged");
        JsonObject before = members.header(0);
        members.kill(0);
        members.kill(1);

        // These two cannot know whether the write that only n0 has was acknowledged.
        String metrics = "http://127.0.0.1:" + Ports.free();
        members.start(0, "n0", cluster(3));
        members.start(2, "n2", cluster(3), "--listen-metrics-urls=" + metrics);
        members.awaitLog(0, "n2 has entries up to");
        members.awaitStatus(metrics + "/livez", 200);
        members.awaitStatus(metrics + "/readyz", 503);
        assertThat(members.data(0).resolve("before-lattice")).doesNotExist();
        members.start(0, "n0", cluster(3));
        members.start(1, "n1", cluster(3));

        for (int member = 0; member < 3; member++) {
            assertThat(value(member)).isEqualTo("acknowledged");
            int asked = member;
            // n2 is a learner until it has fetched the data.
            Await.until(
                    "three voters with their former ids",
                    Duration.ofMinutes(1),
                    () -> members.await(asked, "member", "list").equals(list));
            JsonObject after = members.header(member);
            assertThat(after.get("cluster_id")).isEqualTo(before.get("cluster_id"));
            assertThat(after.get("raft_term").getAsLong())
                    .isGreaterThan(before.get("raft_term").getAsLong());
        }
        members.awaitLog(2, "this member fetches their data");
        members.awaitStatus(metrics + "/readyz", 200);
        members.kill(1);
        members.await(2, "put", "k", "with the vote of n2");
    }

    @Test
    void membersThatRestoredDifferentSnapshotsFormNoCluster() throws IOException {
        List<Path> snapshots = List.of(snapshotWith("one"), snapshotWith("two"));
        for (int member = 0; member < 3; member++) {
            restore(
                    snapshots.get(member % 2),
                    member,
                    "--name=n" + member,
                    "--initial-cluster=" + cluster(3),
                    "--initial-advertise-peer-urls=" + members.peer(member));
        }
        members.start(0, "n0", cluster(3));
        members.start(1, "n1", cluster(3));
        members.awaitLog(0, "Their data differ");

        members.kill(1);
        members.start(2, "n2", cluster(3));
        assertThat(value(2)).isEqualTo("one");

        members.start(1, "n1", cluster(3));
        members.awaitLog(1, "was not started from the snapshot that was restored here");

        var clusterId = members.header(2).get("cluster_id");
        members.kill(0);
        members.kill(2);
        members.start(1, "n1", cluster(3), "--force-new-cluster");
        assertThat(value(1)).isEqualTo("two");
        assertThat(members.await(1, "member", "list").lines()).hasSize(1);
        assertThat(members.header(1).get("cluster_id")).isNotEqualTo(clusterId);
    }

    @Test
    void aSurvivorIsForcedAndARunningEtcdIsLeftAlone() {
        members.startEtcd(0, "n0", cluster(2), LAZY_DATABASE);
        members.startEtcd(1, "n1", cluster(2));
        members.await(0, "put", "k", "acknowledged");
        members.start(2, "n0", cluster(2), "--data-dir=" + members.data(0));
        members.awaitLog(2, "an etcd is running on it");
        members.kill(0);
        members.kill(1);

        members.start(0, "n0", cluster(2), "--force-new-cluster");

        assertThat(value(0)).isEqualTo("acknowledged");
        assertThat(members.await(0, "member", "list").lines()).hasSize(1);
    }

    @Test
    void theCheckRefusesAPeerCertificateThatCannotCallOthers() {
        members.startEtcd(0, "n0", cluster(2));
        members.startEtcd(1, "n1", cluster(2));
        members.await(0, "put", "k", "v");
        Path certificate = members.path("peer.crt");
        Path key = members.path("peer.key");
        var _ =
                Command.run(
                                EtcdMembers.LIMIT,
                                List.of(
                                        "openssl",
                                        "req",
                                        "-x509",
                                        "-newkey",
                                        "rsa:2048",
                                        "-nodes",
                                        "-subj",
                                        "/CN=n0",
                                        "-addext",
                                        "extendedKeyUsage=serverAuth",
                                        "-addext",
                                        "subjectAltName=IP:127.0.0.1",
                                        "-keyout",
                                        key.toString(),
                                        "-out",
                                        certificate.toString()))
                        .orThrow();

        Command.Result refused =
                members.check(
                        0,
                        "n0",
                        cluster(2),
                        "--peer-cert-file=" + certificate,
                        "--peer-key-file=" + key,
                        "--peer-trusted-ca-file=" + certificate);

        assertThat(refused.exit()).isOne();
        assertThat(refused.out()).contains("lacks the extended key usage clientAuth");
    }

    /// The members n0 and n1 differ as healthy ones may: in a password's salt, and in the least TTL.
    /// Another value in the database of n2 stands for damage.
    @Test
    void membersThatDifferAreNamedByTheCheckAndEndWithOneState() throws IOException {
        members.startEtcd(0, "n0", cluster(3));
        members.startEtcd(1, "n1", cluster(3));
        members.startEtcd(2, "n2", cluster(3));
        IntStream.range(0, 3).forEach(member -> members.await(member, "put", "k", "right value"));
        members.await(0, "user", "add", "root:secret");
        members.await(0, "user", "add", "other:secret");
        members.await(0, "auth", "enable");
        assertThat(members.check(0, "n0", cluster(3)).orThrow().out())
                .contains("was converted", "is ready for an in-place migration");
        members.stop(2);
        replaceInDatabase(2, "right value", _ -> "wrong value");
        members.startEtcd(2, "n2", cluster(3));
        members.await(2, "get", "k", ROOT);

        Command.Result refused = members.check(0, "n0", cluster(3));
        assertThat(refused.exit()).isOne();
        assertThat(refused.out()).contains("keys, users or permissions differ", "[n2]");

        members.startEtcd(1, "n1", cluster(3), SLOW_ELECTION);
        String lease = members.await(0, "lease", "grant", "70", ROOT).split(" ")[1];
        IntStream.range(0, 3).forEach(member -> members.await(member, "get", "k", ROOT));
        // The first to stop may hand over the leadership, which adds an entry to the others' logs.
        List.of(2, 1, 0).forEach(members::stop);
        replaceInDatabase(0, BCRYPT, TreeSet::first);
        replaceInDatabase(1, BCRYPT, TreeSet::last);
        IntStream.range(0, 3).forEach(member -> members.start(member, "n" + member, cluster(3)));

        Set<String> hashes = new HashSet<>();
        Set<String> ttls = new HashSet<>();
        for (int member = 0; member < 3; member++) {
            assertThat(members.await(member, "get", "k", ROOT)).contains("right value");
            Path saved = members.path("saved" + member);
            members.await(member, "snapshot", "save", saved.toString(), ROOT);
            hashes.addAll(matches(saved, BCRYPT));
            Pattern.compile("TTL\\(\\d+s")
                    .matcher(members.await(member, "lease", "timetolive", lease, ROOT))
                    .results()
                    .forEach(it -> ttls.add(it.group()));
            assertThat(matches(saved, "clusterVersion3.7.0|\"name\":\"n.\",\"clientURLs\""))
                    .hasSize(4);
        }
        assertThat(hashes).hasSize(1);
        // On a slow machine, the lease may have expired.
        assertThat(ttls).hasSizeLessThanOrEqualTo(1);
    }

    private void replaceInDatabase(
            int member, String pattern, Function<TreeSet<String>, String> choice)
            throws IOException {
        Path database = members.data(member).resolve("member/snap/db");
        String replacement = Matcher.quoteReplacement(choice.apply(matches(database, pattern)));
        Files.writeString(
                database,
                Files.readString(database, StandardCharsets.ISO_8859_1)
                        .replaceAll(pattern, replacement),
                StandardCharsets.ISO_8859_1);
    }

    private static TreeSet<String> matches(Path file, String pattern) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .results()
                .map(it -> it.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Path snapshotWith(String value) {
        Path snapshot = members.path(value + ".db");
        members.startEtcd(0, "n0", cluster(1), "--data-dir=" + members.path(value));
        members.await(0, "put", "k", value);
        members.await(0, "snapshot", "save", snapshot.toString());
        members.kill(0);
        return snapshot;
    }

    private void restore(Path snapshot, int member, String... options) {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "snapshot",
                                "restore",
                                snapshot.toString(),
                                "--data-dir=" + members.data(member)));
        arguments.addAll(List.of(options));
        etcdutl(arguments.toArray(String[]::new)).orThrow();
    }

    private static Command.Result etcdutl(String... arguments) {
        return Command.run(
                EtcdMembers.LIMIT,
                Stream.concat(Stream.of(Tools.pinned("etcdutl").toString()), Stream.of(arguments))
                        .toList());
    }

    private String cluster(int size) {
        return IntStream.range(0, size)
                .mapToObj(member -> "n" + member + "=" + members.peer(member))
                .collect(Collectors.joining(","));
    }

    private String value(int member) {
        return members.await(member, "get", "k", "--print-value-only").strip();
    }
}
