package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/// One node's backup begins plain, becomes encrypted, and then changes its key. Each test continues
/// from the one before.
@Tag("faults")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EncryptedBackupTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static Path backup;
    private static Path keyring;
    private static TestCluster cluster;
    private static String firstKey;
    private static String secondKey;
    private static int restores;

    @BeforeAll
    static void startWithAPlainBackup() {
        backup = CLUSTERS.directory("backup").toAbsolutePath();
        keyring = CLUSTERS.directory("keyring").toAbsolutePath();
        String section = "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(backup);
        cluster = CLUSTERS.plain("cluster", new LatticeKind(section), 1);
    }

    @Test
    @Order(1)
    void aPlainBackupShowsKeysAndValues() throws IOException {
        put("plain");
        backUpWithABase();

        assertThat(contents(objects("base-"))).contains("plain-key", "plain-value");
    }

    @Test
    @Order(2)
    void afterEncryptionIsTurnedOnNoNewObjectShowsThem() throws IOException {
        firstKey = addKey(keyring);
        cluster.terminate(0);
        List<Path> plain = objects("");
        Files.writeString(
                cluster.node(0).config(),
                "[encryption]\nkeyring_path = \"%s\"\n".formatted(keyring),
                StandardOpenOption.APPEND);
        cluster.startNode(0);
        cluster.awaitReady();

        put("first");
        awaitBase(firstKey);
        put("late");
        lattice("backup", "now", "--endpoints", cluster.endpoints()).orThrow();

        List<Path> encrypted = objects("").stream().filter(file -> !plain.contains(file)).toList();
        assertThat(encrypted).allMatch(file -> hasKey(file, firstKey));
        assertThat(contents(encrypted))
                .doesNotContain("plain-key", "first-key", "late-key", "-value");
    }

    @Test
    @Order(3)
    void aRestoreNeedsTheRightKeyring() throws IOException {
        Path wrong = CLUSTERS.directory("wrong");
        String wrongKey = addKey(wrong);

        assertThat(restored("--keyring-command", "cat " + keyring))
                .contains("plain-value", "first-value", "late-value");
        assertThat(refused()).contains(firstKey, "--keyring");
        assertThat(refused("--keyring", wrong)).contains(firstKey, "has only " + wrongKey);
    }

    @Test
    @Order(4)
    void plainObjectsAreReadOnlyOnRequest() {
        assertThat(lattice("backup", "verify", "--from", backup, "--keyring", keyring))
                .satisfies(result -> assertThat(result.exit()).isEqualTo(1))
                .satisfies(result ->
                        assertThat(result.out() + result.err()).contains("--allow-plain"));
        lattice("backup", "verify", "--from", backup, "--keyring", keyring, "--allow-plain")
                .orThrow();
    }

    @Test
    @Order(5)
    void aRunningNodeChangesItsKeyInTwoSteps() throws IOException {
        secondKey = addKey(keyring);
        awaitLog(secondKey + "], active key " + firstKey);
        lattice("encryption", "use", secondKey, "--keyring", keyring).orThrow();
        awaitLog("active key " + secondKey);

        put("second");
        awaitBase(secondKey);

        assertThat(
                        lattice("encryption", "status", "--from", backup, "--keyring", keyring)
                                .orThrow()
                                .out())
                .containsPattern(firstKey + " +inactive +default/.*Z +\\S+Z, and one more base")
                .containsPattern(secondKey + " +active +default/")
                .containsPattern("none +plain +default/");
    }

    @Test
    @Order(6)
    void aKeyIsRetiredOnlyWhenNoObjectNeedsIt() throws IOException {
        List<String> secrets =
                Pattern.compile("\\p{XDigit}{64}")
                        .matcher(Files.readString(keyring))
                        .results()
                        .map(found -> found.group())
                        .toList();
        assertThat(retire(firstKey).err()).contains("objects need it");
        put("last");
        backUpWithABase();

        Await.until(
                "the objects of the first key have expired",
                LIMIT,
                () -> {
                    lattice("backup", "prune", "--from", backup, "--retention", "1s", "--yes")
                            .orThrow();
                    return objects("").stream().noneMatch(file -> hasKey(file, firstKey));
                });
        retire(firstKey).orThrow();

        assertThat(keyring).content().doesNotContain(firstKey);
        assertThat(restored("--keyring", keyring))
                .contains("plain-value", "first-value", "last-value");
        assertThat(secrets).hasSize(2).noneMatch(cluster.process(0).sharedLogText()::contains);
    }

    @Test
    @Order(7)
    void aLeaderWithAnOutdatedKeyringWritesNothing() throws IOException {
        Path outdated = Files.copy(keyring, CLUSTERS.directory("outdated"));
        String thirdKey = addKey(keyring);
        lattice("encryption", "use", thirdKey, "--keyring", keyring).orThrow();
        awaitLog("active key " + thirdKey);
        backUpWithABase();
        List<Path> before = objects("");

        Files.move(outdated, keyring, StandardCopyOption.ATOMIC_MOVE);
        cluster.takeAllDown();
        cluster.startAll();
        put("outdated");

        assertThat(lattice("backup", "now", "--endpoints", cluster.endpoints()).err())
                .contains("encrypted with key " + thirdKey, "active key is " + secondKey);
        assertThat(objects("")).isSubsetOf(before);
    }

    @Test
    @Order(8)
    void aLeaderWithoutAKeyringWritesNothingUntilThatIsAccepted() throws IOException {
        cluster.terminate(0);
        List<Path> before = objects("");
        Path config = cluster.node(0).config();
        Files.writeString(config, Files.readString(config).replaceAll("keyring_path.*", ""));
        cluster.startAll();
        put("exposed");

        assertThat(lattice("backup", "now", "--base", "--endpoints", cluster.endpoints()).err())
                .contains("the leader has no keyring");
        assertThat(objects("")).isSubsetOf(before);

        lattice("backup", "now", "--accept-change", "--endpoints", cluster.endpoints()).orThrow();
        put("open");
        lattice("backup", "now", "--endpoints", cluster.endpoints()).orThrow();
        assertThat(restored()).contains("exposed-value", "open-value");
    }

    private static Command.Result lattice(Object... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        Stream.of(arguments).map(String::valueOf).forEach(command::add);
        return Command.run(LIMIT, command);
    }

    private static String addKey(Path file) {
        Command.Result added = lattice("keyring", "add", file).orThrow();
        assertThat(added.err()).contains("the encrypted backups cannot be restored");
        return Pattern.compile("key (\\p{XDigit}{16})")
                .matcher(added.out())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static Command.Result retire(String key) {
        return lattice("encryption", "retire", key, "--keyring", keyring, "--from", backup);
    }

    private static void put(String mark) {
        Etcdctl.of(cluster, 0).run("put", mark + "-key", mark + "-value").orThrow();
    }

    private static void backUpWithABase() {
        lattice("backup", "now", "--base", "--endpoints", cluster.endpoints()).orThrow();
    }

    private static void awaitBase(String key) {
        Await.until(
                "a base has key " + key,
                LIMIT,
                () -> objects("base-").stream().anyMatch(file -> hasKey(file, key)),
                cluster::logTails);
    }

    private static void awaitLog(String text) {
        Await.until(
                "the node logs " + text,
                LIMIT,
                () -> cluster.process(0).sharedLogText().contains(text),
                cluster::logTails);
    }

    private static Command.Result restore(Path snapshot, Object... options) {
        return lattice(
                Stream.concat(
                                Stream.of(
                                        "backup",
                                        "restore",
                                        "--from",
                                        backup,
                                        "--output",
                                        snapshot),
                                Stream.of(options))
                        .toArray());
    }

    /// Returns the snapshot that a restore writes.
    private static String restored(Object... options) throws IOException {
        Path snapshot = CLUSTERS.directory("restored-" + restores++);
        restore(snapshot, options).orThrow();
        return Files.readString(snapshot, StandardCharsets.ISO_8859_1);
    }

    /// Returns why a restore fails.
    private static String refused(Object... options) {
        Path snapshot = CLUSTERS.directory("refused");
        Command.Result result = restore(snapshot, options);
        assertThat(result.exit()).isEqualTo(1);
        assertThat(snapshot).doesNotExist();
        return result.err();
    }

    private static List<Path> objects(String prefix) throws IOException {
        List<Path> objects = new ArrayList<>();
        for (Path timeline : list(backup.resolve("default"))) {
            if (Files.isDirectory(timeline)) {
                objects.addAll(list(timeline));
            }
        }
        objects.removeIf(file ->
                !file.getFileName().toString().startsWith(prefix)
                        || file.toString().endsWith(".tmp"));
        return objects;
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.toList();
        }
    }

    private static boolean hasKey(Path object, String key) {
        try (InputStream in = Files.newInputStream(object)) {
            return HexFormat.of().formatHex(in.readNBytes(16)).endsWith(key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the stored bytes of objects, and what the gzipped content in them decompresses to.
    private static String contents(List<Path> objects) throws IOException {
        StringBuilder all = new StringBuilder();
        for (Path object : objects) {
            byte[] bytes = Files.readAllBytes(object);
            String stored = new String(bytes, StandardCharsets.ISO_8859_1);
            all.append(stored);
            // These are the magic number, the method and the flags of a member without a name.
            int member = stored.indexOf("\u001f\u008b\u0008\u0000");
            if (member >= 0) {
                try (InputStream in =
                        new GZIPInputStream(
                                new ByteArrayInputStream(bytes, member, bytes.length))) {
                    all.append(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
                }
            }
        }
        return all.toString();
    }
}
