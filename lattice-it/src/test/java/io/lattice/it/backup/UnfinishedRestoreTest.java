package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// No way of starting a node accepts or changes a directory that a killed restore has left.
class UnfinishedRestoreTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir Path directory;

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
                .contains("found an unfinished restore in " + leftOver);
        try (Stream<Path> files = Files.walk(directory)) {
            assertThat(files).allMatch(leftOver::startsWith);
        }
    }
}
