package io.lattice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// `scripts/fuzz` goes by a table, so that has to have all tests with any input, and each of them some to begin with.
class FuzzTargetsTest {
    private static final Path ROOT = Path.of("src/test");
    private static final String SUFFIX = "FuzzTest";

    @Test
    void theTableHasAllTargets() throws IOException {
        List<String> targets;
        try (Stream<String> lines = Files.lines(ROOT.resolve("fuzz-targets"))) {
            targets =
                    lines.filter(line -> !line.startsWith("#"))
                            .map(line -> "io.lattice." + line.split(" +", 3)[1])
                            .sorted()
                            .toList();
        }

        assertThat(targets).containsExactlyInAnyOrderElementsOf(testsWithSeeds());
    }

    private static List<String> testsWithSeeds() throws IOException {
        List<String> tests = new ArrayList<>();
        for (String module : List.of("cli", "gateway", "raft", "server")) {
            Path root = Path.of("../lattice-" + module).resolve(ROOT);
            for (String test : tests(root.resolve("java"))) {
                assertThat(root.resolve("resources", test.replace('.', '/') + "Inputs"))
                        .isNotEmptyDirectory();
                tests.add(test);
            }
        }
        return tests;
    }

    private static List<String> tests(Path sources) throws IOException {
        try (Stream<Path> files = Files.walk(sources)) {
            return files.map(file -> sources.relativize(file).toString().replace('/', '.'))
                    .filter(name -> name.endsWith(SUFFIX + ".java"))
                    .map(name -> name.substring(0, name.length() - ".java".length()))
                    .sorted()
                    .toList();
        }
    }
}
