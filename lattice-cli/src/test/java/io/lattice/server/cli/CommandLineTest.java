package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cli.setup.DevConfig;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Exit codes and output of the commands; nodes are recorded instead of started.
class CommandLineTest {
    private static final int DONE = 0;
    private static final int FAILED = 1;
    private static final int MISUSED = 2;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final List<LatticeConfig> started = new ArrayList<>();
    private Map<String, String> environment = Map.of();

    @TempDir Path directory;

    @Test
    void onlyAnUnexpectedFailureAsksForABugReport() {
        StringWriter expected = new StringWriter();
        StringWriter unexpected = new StringWriter();

        Main.failed(new PrintWriter(expected), new IOException("the disk is full"));
        Main.failed(new PrintWriter(unexpected), new IllegalStateException("a key has no default"));

        assertThat(expected).hasToString("lattice: the disk is full\n");
        assertThat(unexpected.toString()).contains("a key has no default", "report a bug");
    }

    @Test
    void aDevelopmentNodeGetsAllGroupsOfARestore() throws IOException {
        List<String> restored = List.of("restored", "restored-g2.group", SeenNames.FILE);
        for (String name : restored) {
            Files.createFile(directory.resolve(name));
        }

        var _ = run("start", "--dev", "--data-dir", directory.toString());

        assertThat(started).hasSize(1);
        assertThat(restored)
                .allSatisfy(name -> assertThat(directory.resolve("data/" + name)).exists());
    }

    @Test
    void versionNamesWhatItIsBuiltFromAndRunsOn() {
        assertThat(run("version")).isEqualTo(DONE);

        assertThat(out.toString().lines())
                .satisfiesExactly(
                        line -> assertThat(line).matches("lattice \\d+\\.\\d+\\.\\d+.*"),
                        line -> assertThat(line).matches("commit \\S+"),
                        line -> assertThat(line).startsWith("etcd API 3.7."),
                        line -> assertThat(line).isEqualTo("java " + Runtime.version()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--help",
                "start --help",
                "init --help",
                "config --help",
                "--version",
                "help",
                "help start"
            })
    void helpIsNoError(String arguments) {
        assertThat(run(arguments.split(" "))).isEqualTo(DONE);

        assertThat(out.toString()).isNotBlank();
        assertThat(err.toString()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "config",
                "config check",
                "cp",
                "cp validate",
                "cp apply --endpoints http://h:1",
                "cp show",
                "cp show --config a --endpoints http://h:1",
                "cp show --config a --key b",
                "cp show --endpoints h",
                "migrate --from h:1",
                "resize --peer-urls h:2 --endpoints h:1 --user a",
                "resize --peer-urls h:2 --endpoints h:1 --password a",
                "resize --peer-urls h:2 --endpoints h:1 --cacert missing",
                "migrate --from , --to i:1",
                "migrate --from h:1 --to h",
                "migrate --from h:1 --to i:1 --to-cert a",
                "migrate --from h:1 --to i:1 --from-user a",
                "cp show --endpoints https://h:1",
                "cp show --endpoints https://h:1 --cert a",
                "nonsense",
                "start",
                "start --config a --dev",
                "start --config=",
                "start --dev --data-dir=",
                "cp show --config=",
                "help nonsense",
                "start --config a --data-dir b",
                "start --config a --base-port 3000",
                "start --dev --base-port 65534",
                "start --dev --nonsense",
                "init",
                "init somewhere",
                "init --dev d --nodes 2",
                "init --dev d --base-port 0",
                "init --dev d --base-port 65514"
            })
    void wrongUsageIsReported(String arguments) {
        assertThat(run(arguments.isEmpty() ? new String[0] : arguments.split(" ")))
                .isEqualTo(MISUSED);

        assertThat(err.toString()).isNotBlank();
        assertThat(out.toString()).isEmpty();
        assertThat(started).isEmpty();
    }

    @Test
    void checkAcceptsWhatInitWrites() {
        assertThat(run("init", "--dev", path("c"), "--base-port", "4000")).isEqualTo(DONE);

        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(run("config", "check", path("c/" + node + "/lattice.toml"))).isEqualTo(DONE);
        }
        assertThat(out.toString())
                .contains("node n3 of cluster dev-", "3 voter(s), client port 127.0.0.1:4020");
    }

    @Test
    void initPrintsCommandsThatWorkWithASpaceInThePath() {
        assertThat(run("init", "--dev", path("my c"), "--insecure")).isEqualTo(DONE);

        assertThat(out.toString())
                .contains(
                        "--config '" + path("my c/n1/lattice.toml") + "'",
                        ". '" + path("my c/etcdctl.env") + "'");
    }

    @Test
    void checkReportsAllProblems() throws IOException {
        Path file = Files.writeString(directory.resolve("bad.toml"), "a = 1\n[raft]\nb = 2\n");

        assertThat(run("config", "check", file.toString())).isEqualTo(MISUSED);

        assertThat(err.toString())
                .contains(file + ":1: a: unknown ", file + ":3: raft.b: unknown key");
    }

    @Test
    void aCheckOfTheValuesNeedsNeitherFilesNorRequiredKeys() throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("part.toml"), "encryption.keyring_path = 'missing'\n");
        assertThat(run("config", "check", "--values-only", file.toString())).isEqualTo(DONE);

        Files.writeString(file, "limits.backend_quota_bytes = '8Gi'\nraft.self_repiar = true\n");
        assertThat(run("config", "check", "--values-only", file.toString())).isEqualTo(MISUSED);
        assertThat(err.toString())
                .contains(":1: limits.backend_quota_bytes", ":2: raft.self_repiar");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "[backup];to = 'bucket/prod';s3_region = 'eu-west-1' | backup.to",
                "[backup];s3_region = 'eu-west-1' | backup.s3_region",
                "[backup];to = '~/backup' | backup.to",
                "[backup];to = '${BACKUP_URL}' | backup.to",
                "[backup];to = 'saved';retention = '5s' | backup.retention",
                "[backup];to = 's3://bucket';s3_credentials_path = 'empty' | backup.s3_credentials_path",
                "[backup];to = 's3://bucket';s3_endpoint = 'http://localhost';s3_ca_path = 'empty' | backup.s3_ca_path",
                "[auth];jwt_private_key_path = 'empty' | auth.jwt_private_key_path"
            })
    void checkRefusesAContradictionWithWhichANodeStillStarts(String lines, String key)
            throws IOException {
        run("init", "--dev", path("c"), "--nodes", "1", "--insecure");
        Files.createFile(directory.resolve("c/n1/empty"));
        Path file =
                Files.writeString(
                        directory.resolve("c/n1/lattice.toml"),
                        lines.replace(';', '\n'),
                        StandardOpenOption.APPEND);

        assertThat(run("config", "check", file.toString())).isEqualTo(MISUSED);
        assertThat(err.toString()).contains(": " + key + ": ");

        run("start", "--config", file.toString());
        assertThat(started).hasSize(1);
    }

    @Test
    void startWithBadConfigurationStartsNothing() {
        assertThat(run("start", "--config", path("none.toml"))).isEqualTo(FAILED);

        assertThat(err.toString()).contains("the configuration file does not exist");
        assertThat(started).isEmpty();
    }

    @Test
    void startRunsTheNodeOfTheFile() {
        run("init", "--dev", path("c"), "--nodes", "1", "--insecure");

        // The recorded node stops at once, which a node must not do by itself.
        assertThat(run("start", "--config", path("c/n1/lattice.toml"), "--log-level", "error"))
                .isEqualTo(FAILED);

        assertThat(started).hasSize(1);
        LatticeConfig config = started.getFirst();
        assertThat(config.telemetry().logLevel()).isEqualTo(LatticeConfig.LogLevel.ERROR);
        assertThat(config.paths().dataDir()).isEqualTo(directory.resolve("c/n1/data"));
    }

    @Test
    void startWithNothingButAFileRunsTheSameNode() {
        run("init", "--dev", path("c"), "--nodes", "1", "--insecure");

        assertThat(run("start", "--config", path("c/n1/lattice.toml"))).isEqualTo(FAILED);

        assertThat(started)
                .singleElement()
                .satisfies(config ->
                        assertThat(config.paths().dataDir())
                                .isEqualTo(directory.resolve("c/n1/data")));
    }

    @Test
    void whatIsNoPathIsWrongUsage() {
        assertThat(run("start", "--config", "no\0path")).isEqualTo(MISUSED);

        assertThat(err.toString()).contains("--config");
    }

    @Test
    void argumentsMayComeFromAFile() throws IOException {
        run("init", "--dev", path("c"), "--nodes", "1", "--insecure");
        Files.writeString(directory.resolve("arguments"), path("c/n1/lattice.toml"));

        assertThat(run("start", "--config", "@" + path("arguments"))).isEqualTo(FAILED);

        assertThat(started).hasSize(1);
    }

    @Test
    void startDevIsPlainTextOnTheLoopbackInterface() {
        run("start", "--dev", "--data-dir", path("d"));

        assertThat(started).hasSize(1);
        LatticeConfig config = started.getFirst();
        assertThat(config.grpc().insecure()).isTrue();
        assertThat(DevConfig.isLoopbackOnly(config)).isTrue();
        assertThat(config.cluster().peers()).hasSize(1);
        assertThat(config.paths().walDir()).isEqualTo(directory.resolve("d/wal"));
    }

    @Test
    void startDevTakesOtherPorts() {
        run("start", "--dev", "--data-dir", path("d"), "--base-port", "4000");

        assertThat(started).hasSize(1);
        LatticeConfig config = started.getFirst();
        assertThat(
                        List.of(
                                ((HostPort) config.grpc().bind()).port(),
                                config.cluster().raftBind().port(),
                                config.telemetry().metricsBind().port()))
                .containsExactly(4000, 4001, 4002);
        assertThat(out.toString()).contains("--endpoints=http://127.0.0.1:4000");
    }

    @Test
    void startDevRefusesToListenElsewhere() {
        environment = Map.of("LATTICE_LISTENERS_GRPC_BIND", "0.0.0.0:2379");

        assertThat(run("start", "--dev")).isEqualTo(MISUSED);

        assertThat(err.toString()).contains("loopback interface only");
        assertThat(started).isEmpty();
    }

    @Test
    void initKeepsWhatIsThere() throws IOException {
        Path file = Files.writeString(directory.resolve("precious"), "x");

        assertThat(run("init", "--dev", directory.toString())).isEqualTo(FAILED);

        assertThat(err.toString()).contains("is not an empty directory");
        assertThat(file).hasContent("x");
        assertThat(directory.resolve("tls")).doesNotExist();
    }

    @Test
    void initTellsEtcdctlWhereTheNodesAre() {
        run("init", "--dev", path("c"));

        assertThat(directory.resolve("c/etcdctl.env"))
                .content()
                .contains(
                        "ETCDCTL_ENDPOINTS=https://127.0.0.1:2379,https://127.0.0.1:2389,"
                                + "https://127.0.0.1:2399",
                        "ETCDCTL_CACERT=" + path("c/tls/ca.crt") + "\n",
                        "ETCDCTL_KEY=" + path("c/tls/client.key") + "\n");
    }

    @Test
    void initWithoutTlsMakesNoCertificates() {
        run("init", "--dev", path("c"), "--insecure");

        assertThat(directory.resolve("c/tls")).doesNotExist();
        assertThat(run("config", "check", path("c/n2/lattice.toml"))).isEqualTo(DONE);
        assertThat(directory.resolve("c/etcdctl.env")).content().contains("http://127.0.0.1:2389");
    }

    private String path(String relative) {
        return directory.resolve(relative).toString();
    }

    private int run(String... arguments) {
        NodeRunner.Node stopsAtOnce =
                new NodeRunner.Node() {
                    @Override
                    public boolean awaitStopped() {
                        return false;
                    }

                    @Override
                    public void stop() {}
                };
        NodeRunner runner =
                new NodeRunner(
                        config -> {
                            started.add(config);
                            return stopsAtOnce;
                        },
                        new FakeProcess());
        return Main.run(
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                environment,
                runner,
                arguments);
    }
}
