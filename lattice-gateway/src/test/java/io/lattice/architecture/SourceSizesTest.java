package io.lattice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Files and packages stay small enough to be read in one go, and a name finds one of them.
class SourceSizesTest {
    private static final int FILES_OF_A_PACKAGE = 25;
    private static final int LINES_OF_A_FILE = 500;

    private static final Path ROOT = Path.of("..");

    @Test
    void noPackageHasTooManyFiles() throws IOException {
        Map<Path, Long> files =
                sources().stream()
                        .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));

        assertThat(files.entrySet())
                .isNotEmpty()
                .allMatch(folder -> folder.getValue() <= FILES_OF_A_PACKAGE);
    }

    @Test
    void noFileIsTooLong() throws IOException {
        assertThat(sources()).isNotEmpty().allMatch(file -> lines(file) <= LINES_OF_A_FILE);
    }

    @Test
    void noNameOfAClassOccursTwice() throws IOException {
        assertThat(sources().stream().map(file -> file.getFileName().toString()))
                .filteredOn(name -> !name.equals("package-info.java"))
                .doesNotHaveDuplicates();
    }

    private static List<Path> sources() throws IOException {
        try (Stream<Path> modules = Files.list(ROOT)) {
            return modules.map(module -> module.resolve("src"))
                    .filter(Files::isDirectory)
                    .flatMap(SourceSizesTest::javaFiles)
                    .toList();
        }
    }

    private static Stream<Path> javaFiles(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long lines(Path file) {
        try (Stream<String> lines = Files.lines(file)) {
            return lines.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
