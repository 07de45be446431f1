package io.lattice.it.backup;

import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.TestCluster;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import software.amazon.awssdk.services.s3.S3Client;

/// Runs the contract of all stores on a bucket of a real server.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class BucketContract extends ObjectStoreContract {
    S3Server server;
    private S3Client client;

    abstract S3Server start(Path directory) throws IOException;

    @BeforeAll
    void startServer() throws IOException {
        Path directory = ServerFolder.of(getClass().getSimpleName());
        TestCluster.deleteTree(directory);
        server = start(directory);
        client = server.client();
        // A bucket that has had no upload is a case of its own, and rclone cannot list it.
        try (ObjectStore fresh = server.store("fresh")) {
            fresh.discardUploads("", Instant.now());
            write(fresh, "object", random(PART_BYTES + 1));
        }
    }

    @AfterAll
    void stopServer() throws IOException {
        client.close();
        server.close();
    }

    @Override
    ObjectStore open(String root) throws IOException {
        return server.store(root);
    }

    @Override
    long unfinishedUploads() {
        return client
                .listMultipartUploads(request -> request.bucket(S3Server.BUCKET))
                .uploads()
                .stream()
                .filter(upload -> upload.key().startsWith(root))
                .count();
    }
}
