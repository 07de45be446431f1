package io.lattice.it.backup;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/// A real S3 server on loopback that has one bucket and checks signatures.
final class S3Server implements AutoCloseable {
    static final String BUCKET = "backups";
    static final String KEY = "lattice-test-key";
    static final String SECRET = "lattice-test-secret";

    /// A key of SeaweedFS that may only read. It has the same secret.
    static final String READER_KEY = "lattice-reader-key";

    private static final String IDENTITIES =
            """
            {"identities": [
              {"name": "writer", "actions": ["Admin", "Read", "Write", "List"],
               "credentials": [{"accessKey": "%s", "secretKey": "%s"}]},
              {"name": "reader", "actions": ["Read", "List"],
               "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
            """
                    .formatted(KEY, SECRET, READER_KEY, SECRET);

    private static final Duration START_LIMIT = Duration.ofSeconds(90);

    private final Path directory;
    private final int port = Ports.free();
    private final int tlsPort = Ports.free();
    private final List<String> command = new ArrayList<>();

    /// The files that a killed server leaves behind.
    private final List<Path> sockets = new ArrayList<>();

    private ServerProcess process;

    private S3Server(Path directory, String program) throws IOException {
        this.directory = directory;
        Path file = Tools.root().resolve(".tools").resolve(program);
        if (!Files.isExecutable(file)) {
            throw new IllegalStateException(file + " is missing: run scripts/install-test-needs");
        }
        command.add(file.toString());
        Files.createDirectories(data());
        Files.writeString(credentials(), credentialsText(KEY, SECRET));
    }

    /// Starts SeaweedFS, with a second port for TLS.
    static S3Server seaweed(Path directory) throws IOException {
        S3Server server = new S3Server(directory, "weed");
        TestCertificates tls = TestCertificates.create(directory.resolve("tls"), List.of());
        Path identities = Files.writeString(directory.resolve("identities.json"), IDENTITIES);
        server.command.addAll(
                List.of(
                        "-logtostderr",
                        "server",
                        "-dir=" + server.data(),
                        "-ip=127.0.0.1",
                        "-ip.bind=127.0.0.1",
                        "-master.telemetry=false",
                        // A single master then needs no election.
                        "-master.peers=none",
                        "-master.volumeSizeLimitMB=256",
                        "-volume.max=32",
                        "-volume.minFreeSpace=0",
                        "-s3",
                        "-s3.config=" + identities,
                        "-s3.port.https=" + server.tlsPort,
                        "-s3.port.iceberg=0",
                        "-s3.cert.file=" + tls.serverCertificate(),
                        "-s3.key.file=" + tls.serverKey()));
        for (String part : List.of("master", "volume", "filer", "s3")) {
            int http = part.equals("s3") ? server.port : Ports.free();
            int grpc = Ports.free();
            server.command.add("-%s.port=%d".formatted(part, http));
            server.command.add("-%s.port.grpc=%d".formatted(part, grpc));
            server.sockets.add(Path.of("/tmp/seaweedfs-%s-%d.sock".formatted(part, http)));
            server.sockets.add(Path.of("/tmp/seaweedfs-%s-grpc-%d.sock".formatted(part, grpc)));
        }
        server.start();
        return server;
    }

    /// Starts `rclone serve s3`.
    static S3Server rclone(Path directory) throws IOException {
        S3Server server = new S3Server(directory, "rclone");
        server.command.addAll(
                List.of(
                        "serve",
                        "s3",
                        "--config=",
                        "--cache-dir=" + directory.resolve("cache"),
                        "--addr=127.0.0.1:" + server.port,
                        "--auth-key=%s,%s".formatted(KEY, SECRET),
                        server.data().toString()));
        server.start();
        return server;
    }

    static String credentialsText(String key, String secret) {
        return "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n"
                .formatted(key, secret);
    }

    /// Starts the process, and waits until the bucket takes objects.
    void start() throws IOException {
        process = ServerProcess.start("s3", command, Map.of(), directory.resolve("server.log"));
        try (S3Client client = client();
                ObjectStore store = store("")) {
            Await.until(
                    "the S3 server is ready",
                    START_LIMIT,
                    () -> {
                        if (client.listBuckets().buckets().isEmpty()) {
                            client.createBucket(request -> request.bucket(BUCKET));
                        }
                        try (Upload upload = store.create("ready")) {
                            upload.write(1);
                            upload.commit();
                        }
                        store.delete("ready");
                        return true;
                    },
                    () -> process.logTail(30));
        }
    }

    /// Kills the process. Its data stays for the next [#start].
    void kill() {
        process.kill();
    }

    URI endpoint() {
        return URI.create("http://127.0.0.1:" + port);
    }

    URI tlsEndpoint() {
        return URI.create("https://127.0.0.1:" + tlsPort);
    }

    Path ca() {
        return new TestCertificates(directory.resolve("tls")).ca();
    }

    Path credentials() {
        return directory.resolve("credentials");
    }

    private Path data() {
        return directory.resolve("data");
    }

    /// Opens the product's store at a prefix.
    ObjectStore store(String prefix) throws IOException {
        return new Location.Bucket(BUCKET, prefix)
                .open(new S3Options(endpoint(), null, null, null, credentials(), false), Map.of());
    }

    /// Returns a client for what the product cannot do.
    S3Client client() {
        return S3Client.builder()
                .endpointOverride(endpoint())
                .forcePathStyle(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .region(Region.US_EAST_1)
                .defaultsMode(DefaultsMode.STANDARD)
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(KEY, SECRET)))
                .build();
    }

    @Override
    public void close() throws IOException {
        process.kill();
        TestCluster.deleteTree(data());
        for (Path socket : sockets) {
            Files.deleteIfExists(socket);
        }
    }
}
