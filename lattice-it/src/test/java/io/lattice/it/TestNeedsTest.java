package io.lattice.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `make test` names what a machine lacks before it builds anything.
class TestNeedsTest {
    private static final Set<String> HIDDEN =
            Set.of("apt-get", "chromium", "conda", "dnsmasq", "ip", "mamba", "micromamba");

    @TempDir Path programs;

    @Test
    void allMissingPackagesAreNamedWhereTheyCannotBeInstalled() throws IOException {
        Command.Result result = prepare();

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err()).containsPattern(":.* chromium .*dnsmasq-base .*iproute2");
    }

    @Test
    void anOrdinaryUserIsToldWhichGroupsCannotRun() throws IOException {
        String groups = prepare("--as-user").orThrow().out();

        assertThat(groups.lines().map(line -> line.split(" ")[0]))
                .contains(Needs.ROOT, Needs.BROWSER)
                .doesNotContain("needs-openssl")
                .allMatch(tag -> tag.startsWith("needs-"));
    }

    /// CI has every program, so nothing else would notice a missing tag there.
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    ROOT;       "unshare"|"mount"|NamespaceNetwork
                    GO;         pinned."(?!promtool)|EtcdKind|EtcdMembers|Etcdctl[.(]|controlPlane[(]
                    BROWSER;    new Browser|"--headless
                    S3;         S3Server
                    PROMTOOL;   pinned."promtool
                    CURL;       Curl[.]|"curl"
                    UTIL_LINUX; FewFiles|"script"
                    """)
    void aTestThatUsesAProgramHasItsTag(String need, String use) throws IOException {
        try (Stream<Path> files = Files.walk(Tools.root().resolve("lattice-it/src/test/java"))) {
            for (Path file : files.filter(path -> path.toString().endsWith("Test.java")).toList()) {
                String source = Files.readString(file);
                if (!file.endsWith("TestNeedsTest.java")
                        && Pattern.compile(use).matcher(source).find()) {
                    assertThat(source)
                            .withFailMessage("%s lacks @Tag(Needs.%s)", file, need)
                            .containsAnyOf("@Tag(Needs." + need, "@Tag(\"faults", "@Tag(\"harness");
                }
            }
        }
    }

    private Command.Result prepare(String... arguments) throws IOException {
        for (String folder : System.getenv("PATH").split(":")) {
            if (Files.isDirectory(Path.of(folder))) {
                linkProgramsOf(Path.of(folder));
            }
        }
        List<String> command = new ArrayList<>(List.of("env", "PATH=" + programs));
        command.add(Tools.root().resolve("scripts/install-test-needs").toString());
        command.addAll(List.of(arguments));
        return Command.run(Duration.ofSeconds(60), command);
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
