package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/// Any command line, an argument a line, is understood or refused with a reason. Nothing of it is done.
class FlagsFuzzTest {
    private static final PrintWriter NOBODY = new PrintWriter(Writer.nullWriter());

    @FuzzTest
    void anyArguments(byte[] data) {
        String[] arguments = new String(data, StandardCharsets.UTF_8).split("\n", -1);
        NodeRunner runner =
                new NodeRunner(
                        _ -> {
                            throw new AssertionError("a node was started");
                        },
                        new FakeProcess());
        CommandLine program =
                LatticeCommand.commandLine(
                                NOBODY,
                                NOBODY,
                                LatticeCommand.commands(Map.of(), runner),
                                List.of(arguments))
                        .setExpandAtFiles(false);
        try {
            assertThat(program.parseArgs(arguments).commandSpec().name()).isEqualTo("lattice");
        } catch (ParameterException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
        var _ = NodeStart.file(arguments);
    }
}
