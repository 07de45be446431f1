package io.lattice.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `make test` names what a machine lacks before it builds anything.
class TestNeedsTest {
    private static final Set<String> HIDDEN = Set.of("apt-get", "chromium", "dnsmasq", "ip");

    @TempDir Path programs;

    @Test
    void allMissingPackagesAreNamedWhereTheyCannotBeInstalled() throws IOException {
        for (String folder : System.getenv("PATH").split(":")) {
            if (Files.isDirectory(Path.of(folder))) {
                linkProgramsOf(Path.of(folder));
            }
        }
        String script = Tools.root().resolve("scripts/install-test-needs").toString();

        Command.Result result =
                Command.run(Duration.ofSeconds(60), List.of("env", "PATH=" + programs, script));

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err()).contains(": chromium dnsmasq-base iproute2\n");
    }

    private void linkProgramsOf(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                Path link = programs.resolve(name);
                if (!HIDDEN.contains(name) && !Files.exists(link, LinkOption.NOFOLLOW_LINKS)) {
                    Files.createSymbolicLink(link, file);
                }
            }
        }
    }
}
