package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import software.amazon.awssdk.services.s3.S3Client;

/// Real nodes and commands with a backup in SeaweedFS.
@Tag("faults")
@OwnProcesses
class BucketBackupTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String SDK = "software.amazon.awssdk";

    private static S3Server server;

    @BeforeAll
    static void startServer() throws IOException {
        server = S3Server.seaweed(CLUSTERS.directory("seaweed"));
    }

    @AfterAll
    static void stopServer() throws IOException {
        server.close();
    }

    private static String settings(String folder) {
        return """
        [backup]
        to = "s3://%s/%s"
        interval = "1s"
        s3_endpoint = "%s"
        s3_ca_path = "%s"
        s3_credentials_path = "%s"
        """
                .formatted(
                        S3Server.BUCKET,
                        folder,
                        server.tlsEndpoint(),
                        server.ca(),
                        server.credentials());
    }

    @Test
    void aBackupOutlastsAnOutageOfTheServerAndIsRestored() throws IOException {
        TestCluster cluster = CLUSTERS.plain("outage", new LatticeKind(settings("outage")), 1);
        put(cluster, "before");
        backup("now", "--endpoints", cluster.endpoints()).orThrow();
        assertThat(loadedClasses(cluster)).contains(SDK);

        server.kill();
        try {
            put(cluster, "during");
            Await.until(
                    "the status names the outage",
                    LIMIT,
                    () -> {
                        Command.Result status =
                                backup("status", "--endpoints", cluster.endpoints());
                        return status.exit() == 1
                                && status.err()
                                        .contains(server.tlsEndpoint() + ": Connection refused");
                    },
                    cluster::logTails);
            put(cluster, "still");
        } finally {
            server.start();
        }
        Await.until(
                "the backup has caught up by itself",
                LIMIT,
                () -> backup("status", "--endpoints", cluster.endpoints()).exit() == 0,
                cluster::logTails);
        put(cluster, "after");
        backup("now", "--endpoints", cluster.endpoints()).orThrow();

        assertThat(restored("from-outage", "--config", cluster.node(0).config().toString()))
                .isEqualTo(content(cluster));
    }

    @Test
    void anErasedTenantIsMarkedAndPruned() {
        BackedUpNode node =
                new BackedUpNode(CLUSTERS.plain("erased", new LatticeKind(settings("erased")), 1));
        String config = "--config=" + node.cluster().node(0).config();
        node.run("tenant", "create", "gone").orThrow();
        node.put("gone", "k", "v");
        node.run("backup", "now").orThrow();
        node.run("tenant", "suspend", "gone").orThrow();

        assertThat(node.run("tenant", "erase", "gone", "--yes").orThrow().err())
                .doesNotContain("backup");

        assertThat(backup("list", config).orThrow().out()).contains("tenant gone was erased at");
        Await.until(
                "the erased tenant is pruned",
                LIMIT,
                () -> {
                    backup("prune", config, "--retention=1s", "--yes").orThrow();
                    return !backup("list", config).orThrow().out().contains("gone");
                });
        assertThat(backup("list", config, "--tenant=gone").err())
                .contains("the backup has no tenant", "its tenants are");
    }

    @Test
    void aFolderNeedsNoSdkAndItsCopyInABucketIsRestored() throws IOException {
        Path folder = CLUSTERS.directory("folder-backup");
        TestCluster cluster =
                CLUSTERS.plain(
                        "folder", new LatticeKind("[backup]\nto = \"%s\"".formatted(folder)), 1);
        for (String key : List.of("in-base", "in-segment")) {
            put(cluster, key);
            backup("now", "--endpoints", cluster.endpoints()).orThrow();
        }
        assertThat(loadedClasses(cluster)).contains("FolderStore").doesNotContain(SDK);

        String saved = content(cluster);
        cluster.killAll();
        try (S3Client client = server.client();
                Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String key = "copy/" + folder.relativize(file);
                client.putObject(request -> request.bucket(S3Server.BUCKET).key(key), file);
            }
        }

        assertThat(
                        restored(
                                "from-copy",
                                "--from=s3://%s/copy".formatted(S3Server.BUCKET),
                                "--s3-endpoint=" + server.endpoint(),
                                "--s3-credentials=" + server.credentials()))
                .isEqualTo(saved);
    }

    /// The SDK reads these variables from the process, so this takes a process of its own.
    @Test
    void aPodsIdentityIsUsedAndTheUsersFilesAreNot() throws IOException {
        Path home = CLUSTERS.directory("home");
        Files.createDirectories(home.resolve(".aws"));
        for (String name : List.of("config", "credentials")) {
            Files.writeString(home.resolve(".aws").resolve(name), "not a profile");
        }
        Path token = Files.writeString(home.resolve("token"), "pod-token");
        byte[] keys =
                """
                {"AccessKeyId": "%s", "SecretAccessKey": "%s", "Expiration": "%s"}
                """
                        .formatted(S3Server.KEY, S3Server.SECRET, Instant.now().plusSeconds(3_600))
                        .getBytes(StandardCharsets.UTF_8);
        HttpServer agent =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        agent.createContext(
                "/",
                call -> {
                    boolean known =
                            "pod-token".equals(call.getRequestHeaders().getFirst("Authorization"));
                    call.sendResponseHeaders(known ? 200 : 401, keys.length);
                    call.getResponseBody().write(keys);
                    call.close();
                });
        agent.start();
        try {
            List<String> command =
                    new ArrayList<>(
                            List.of(
                                    "env",
                                    "-i",
                                    "HOME=" + home,
                                    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=" + token,
                                    "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:%d/keys"
                                            .formatted(agent.getAddress().getPort())));
            command.addAll(Tools.lattice());
            command.addAll(
                    List.of(
                            "backup",
                            "list",
                            "--from=s3://absent",
                            "--s3-endpoint=" + server.endpoint()));

            // Only a request with the right signature learns this.
            assertThat(Command.run(LIMIT, command).err()).contains("the bucket does not exist");
        } finally {
            agent.stop(0);
        }
    }

    /// Restores a backup into a new cluster, and returns what that serves.
    private static String restored(String name, String... source) {
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(new LatticeKind(), 1, CLUSTERS.directory(name)));
        List<String> arguments = new ArrayList<>(List.of("restore", "--bump-revision=0"));
        arguments.addAll(List.of(source));
        arguments.add("--data-dir=" + cluster.node(0).directory().resolve("data"));
        backup(arguments.toArray(String[]::new)).orThrow();
        cluster.startAll();
        cluster.awaitReady();
        return content(cluster);
    }

    private static void put(TestCluster cluster, String key) {
        Etcdctl.of(cluster, 0).run("put", key, "value").orThrow();
    }

    /// Returns all keys with their values and revisions.
    private static String content(TestCluster cluster) {
        String json = Etcdctl.of(cluster, 0).run("get", "", "--prefix", "-w=json").orThrow().out();
        return json.substring(json.indexOf("\"kvs\""));
    }

    private static Command.Result backup(String... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.add("backup");
        command.addAll(List.of(arguments));
        return Command.run(LIMIT, command);
    }

    /// Returns the names of the node's classes from the SDK and from the package that uses it.
    private static String loadedClasses(TestCluster cluster) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String pid = Long.toString(cluster.process(0).pid());
        return Command.run(LIMIT, List.of(jcmd, pid, "VM.class_hierarchy"))
                .orThrow()
                .out()
                .lines()
                .filter(line -> line.contains(SDK) || line.contains("backup.objects"))
                .collect(Collectors.joining("\n"));
    }
}
