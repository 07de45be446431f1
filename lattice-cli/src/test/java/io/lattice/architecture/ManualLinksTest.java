package io.lattice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Pages, alerts and messages send their readers only to pages and headings that exist.
class ManualLinksTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern LINK = Pattern.compile("]\\(([^):\\s]+)\\)");
    private static final Pattern MENTION = Pattern.compile("\\b(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

    @Test
    void everyLinkOfAPageHasItsTarget() throws IOException {
        List<Path> pages = new ArrayList<>(files(".", 1, "md"));
        pages.addAll(files("docs", 2, "md"));
        List<String> broken = new ArrayList<>();

        for (Path page : pages) {
            for (String link : matches(LINK, page)) {
                if (!exists(
                        page.getParent(),
                        link.startsWith("#") ? page.getFileName() + link : link)) {
                    broken.add(page + ": " + link);
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "config",
                "distribution/helm",
                "lattice-statemachine/src/main",
                "lattice-raft/src/main",
                "lattice-gateway/src/main",
                "lattice-server/src/main",
                "lattice-cli/src/main"
            })
    void everyPageThatTheProductMentionsExists(String folder) throws IOException {
        for (Path file : files(folder, Integer.MAX_VALUE, "java|js|json|toml|txt|ya?ml")) {
            for (String mention : matches(MENTION, file)) {
                assertThat(exists(ROOT, mention)).as("%s: %s", file, mention).isTrue();
            }
        }
    }

    @Test
    void theReadmeListsEveryPage() throws IOException {
        assertThat(files("docs", 1, "md"))
                .map(page -> "docs/" + page.getFileName())
                .isSubsetOf(matches(LINK, ROOT.resolve("README.md")));
    }

    private static boolean exists(Path folder, String link) throws IOException {
        String[] parts = link.split("#");
        Path target = folder.resolve(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    /// Derives the anchors from the headings, as GitHub does.
    private static List<String> anchors(Path page) throws IOException {
        return matches(HEADING, page).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", ""))
                .map(words -> words.replace(' ', '-'))
                .toList();
    }

    private static List<String> matches(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static List<Path> files(String folder, int depth, String extensions)
            throws IOException {
        try (Stream<Path> all = Files.walk(ROOT.resolve(folder), depth)) {
            List<Path> found =
                    all.filter(file -> file.toString().matches(".*\\.(" + extensions + ")"))
                            .toList();
            assertThat(found).as(folder).isNotEmpty();
            return found;
        }
    }
}
