package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// No way of starting a node accepts or changes a directory that a killed restore has left.
@Tag("faults")
class UnfinishedRestoreTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir Path directory;

    @Test
    void aRunningRestoreKeepsOthersOutAndAKilledOneKeepsTheNodeOut() throws Exception {
        Path data = directory.resolve("node");
        String into = "--data-dir=" + data;
        // The restore waits for this bucket, which never responds.
        try (ServerSocket bucket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            bucket.setSoTimeout((int) LIMIT.toMillis());
            ProcessBuilder builder =
                    new ProcessBuilder(
                            lattice(
                                    "backup",
                                    "restore",
                                    "--from=s3://bucket/prefix",
                                    "--s3-endpoint=http://127.0.0.1:" + bucket.getLocalPort(),
                                    into));
            builder.environment()
                    .putAll(
                            Map.of(
                                    "AWS_REGION",
                                    "us-east-1",
                                    "AWS_ACCESS_KEY_ID",
                                    "id",
                                    "AWS_SECRET_ACCESS_KEY",
                                    "secret"));
            Process restore = builder.start();
            try (var _ = bucket.accept()) {
                assertThat(output("snapshot", "restore", "absent.db", into))
                        .contains("another restore into --data-dir " + data);
                restore.destroyForcibly().waitFor();
            } finally {
                restore.destroyForcibly();
            }
        }

        assertThat(output("snapshot", "restore", "absent.db", into)).contains("absent.db");
        assertThat(output("start", "--dev", "--base-port=" + Ports.free(), into))
                .contains("there is an unfinished restore");
    }

    @Test
    void aDirectoryThatCannotBeCreatedIsNamedWithTheCause() throws IOException {
        Path link =
                Files.createSymbolicLink(directory.resolve("link"), directory.resolve("absent"));

        assertThat(output("snapshot", "restore", "absent.db", "--data-dir=" + link))
                .contains(link + ": File exists");
    }

    private static List<String> lattice(String... arguments) {
        return Stream.concat(Tools.lattice().stream(), Stream.of(arguments)).toList();
    }

    private static String output(String... arguments) {
        Command.Result result = Command.run(LIMIT, lattice(arguments));
        return result.out() + result.err();
    }

    @ParameterizedTest
    @CsvSource({
        "restoring.tmp, start --dev --base-port=PORT",
        "data/restoring.tmp, start --dev --base-port=PORT",
        "restored.tmp, etcd --listen-client-urls=http://127.0.0.1:PORT --advertise-client-urls=http://127.0.0.1:PORT"
    })
    void theStartIsRefused(String folder, String arguments) throws IOException {
        Path leftOver = Files.createDirectories(directory.resolve(folder));
        List<String> command = new ArrayList<>(Tools.lattice());
        String port = Integer.toString(Ports.free());
        command.addAll(List.of(arguments.replace("PORT", port).split(" ")));
        command.add("--data-dir=" + directory);

        Command.Result result = Command.run(LIMIT, command);

        assertThat(result.out() + result.err())
                .contains("there is an unfinished restore in " + leftOver);
        try (Stream<Path> files = Files.walk(directory)) {
            assertThat(files).allMatch(leftOver::startsWith);
        }
    }
}
