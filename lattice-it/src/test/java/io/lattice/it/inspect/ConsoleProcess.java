package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A running `lattice console`.
///
/// @param link what it has printed, with the token
record ConsoleProcess(Process process, URI link) implements AutoCloseable {
    private static final Pattern LINK = Pattern.compile("(http://\\S+)\n");

    static ConsoleProcess start(TestCluster cluster, Path log, String... options)
            throws IOException {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("console", "--endpoints=" + cluster.endpoints()));
        command.addAll(List.of(options));
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        Await.until(
                "the console has printed its link",
                Duration.ofMinutes(2),
                () -> LINK.matcher(Files.readString(log)).find() || !process.isAlive());
        Matcher link = LINK.matcher(Files.readString(log));
        assertThat(link.find()).as(Files.readString(log)).isTrue();
        return new ConsoleProcess(process, URI.create(link.group(1)));
    }

    String origin() {
        return "http://" + link.getAuthority();
    }

    String token() {
        return link.getFragment().substring("token=".length());
    }

    @Override
    public void close() {
        // Another console may need the port.
        var _ = process.destroyForcibly().onExit().join();
    }
}
