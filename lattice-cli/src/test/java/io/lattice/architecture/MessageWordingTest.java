package io.lattice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Lattice's messages can be reworded freely, because no code decides anything by their words.
class MessageWordingTest {
    private static final List<String> MODULES =
            List.of("statemachine", "raft", "cp", "gateway", "server", "cli");

    private static final String LITERAL = "\"((?:[^\"\\\\\\n]|\\\\.)*+)\"";
    private static final Pattern CONSTANT = Pattern.compile("String ([A-Z_]+) =\\s*" + LITERAL);
    private static final Pattern SEARCH =
            Pattern.compile(
                    "\\.(?:contains|startsWith|endsWith|equals|matches|indexOf)\\(\\s*(?:"
                            + LITERAL
                            + "|(?:(\\w+)\\.)?([A-Z_]+)\\))");
    private static final Pattern PROSE = Pattern.compile("[A-Za-z] [a-z]|^--[a-z]+-[a-z]");

    /// The phrases for which code may search, because they are not Lattice's to reword.
    private static final Set<String> FIXED_PHRASES =
            Set.of(
                    // These are etcd's.
                    "etcdserver: request timed out",
                    "has been compacted",
                    "invalid auth token",
                    "not enough started members",
                    "not supported for learner",
                    "request is too large",
                    "revision of auth store is old",
                    "too many requests",
                    "unhealthy cluster",
                    // These are gRPC's and Ratis'.
                    "APPEND_ENTRIES onError",
                    "CANCELLED: client cancelled",
                    "Failed to recognize",
                    "Failed to resolve name",
                    "HTTP status code 404",
                    "Keepalive failed",
                    "Lost leadership on term",
                    "Network closed for unknown reason",
                    "TLS negotiation",
                    "exceeds maximum size",
                    "larger than max",
                    // These are the operating system's and RocksDB's.
                    "Connection refused",
                    "Connection reset",
                    "No space left",
                    "No such file",
                    "Too many open files",
                    "open a file for lock",
                    // Released versions have stored these.
                    "--take-over",
                    "This is not an etcd database",
                    "This member runs Lattice");

    @Test
    void codeSearchesOnlyForPhrasesThatAreFixed() throws IOException {
        Map<String, Path> searched = searchedPhrases(sources());

        assertThat(searched.keySet())
                .as(
                        "use a type, a field or a RefusalCause instead of a message's words: %s",
                        searched)
                .containsExactlyInAnyOrderElementsOf(FIXED_PHRASES);
    }

    @Test
    void noMessageListsWhatWasFoundAndWhatIsAllowed() throws IOException {
        Pattern form = Pattern.compile("\"[^\"\\n]*; allowed\\b");
        Map<Path, String> sources = sources();

        assertThat(sources.keySet().stream().filter(file -> form.matcher(sources.get(file)).find()))
                .as("say what is wrong, and then what to do (docs/HACKING.md)")
                .isEmpty();
    }

    private static Map<String, Path> searchedPhrases(Map<Path, String> sources) {
        Map<String, String> constants = new HashMap<>();
        sources.forEach((file, source) ->
                CONSTANT.matcher(source)
                        .results()
                        .forEach(it ->
                                constants.put(nameOf(file) + "." + it.group(1), it.group(2))));
        Map<String, Path> phrases = new TreeMap<>();
        sources.forEach((file, source) -> {
            for (Matcher search = SEARCH.matcher(source); search.find(); ) {
                String owner = Objects.requireNonNullElse(search.group(2), nameOf(file));
                String phrase =
                        search.group(1) != null
                                ? search.group(1)
                                : constants.getOrDefault(owner + "." + search.group(3), "");
                if (PROSE.matcher(phrase).find()) {
                    phrases.put(phrase, file.getFileName());
                }
            }
        });
        return phrases;
    }

    private static String nameOf(Path file) {
        return file.getFileName().toString().replace(".java", "");
    }

    private static Map<Path, String> sources() throws IOException {
        Map<Path, String> sources = new TreeMap<>();
        for (String module : MODULES) {
            try (Stream<Path> files =
                    Files.walk(Path.of("..", "lattice-" + module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    sources.put(file, Files.readString(file));
                }
            }
        }
        return sources;
    }
}
