package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/// The commands and options that the sources advise exist.
class AdvisedCommandsTest {
    private static final Pattern ADVICE = Pattern.compile("(?:`|run:? )lattice ([^`\"\n]+)");

    private final CommandLine lattice =
            LatticeCommand.commandLine(
                    new PrintWriter(Writer.nullWriter()),
                    new PrintWriter(Writer.nullWriter()),
                    LatticeCommand.commands(
                            Map.of(), new NodeRunner(new NodeStarter(), new FakeProcess())),
                    List.of());

    @Test
    void everyAdvisedCommandExists() throws IOException {
        List<String> advised = new ArrayList<>();
        for (String module : List.of("statemachine", "raft", "cp", "gateway", "server", "cli")) {
            try (Stream<Path> files =
                    Files.walk(Path.of("../lattice-" + module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String joined =
                            Files.readString(file)
                                    .replaceAll("\"\\s+\\+ \"", "")
                                    .replaceAll("(?m)^ *//.*", "");
                    ADVICE.matcher(joined)
                            .results()
                            .forEach(advice -> advised.add(advice.group(1)));
                }
            }
        }

        assertThat(advised).isNotEmpty().allMatch(this::exists);
        assertThat(List.of("tenant delete %s", "tenant erase %s --force")).noneMatch(this::exists);
    }

    private boolean exists(String advice) {
        CommandLine command = lattice;
        for (String word : Splitter.on(' ').omitEmptyStrings().split(advice)) {
            if (word.startsWith("--")) {
                if (command.getCommandSpec().findOption(word.replaceFirst("[^a-z0-9-].*", ""))
                        == null) {
                    return false;
                }
            } else if (!command.getSubcommands().isEmpty()) {
                command = command.getSubcommands().get(word);
                if (command == null) {
                    return false;
                }
            }
        }
        return true;
    }
}
