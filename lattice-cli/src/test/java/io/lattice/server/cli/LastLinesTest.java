package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.LatticeConfig.LogLevel;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.config.LogOutputs;
import io.lattice.server.node.ProcessHalt;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/// A real process that logs to a file and to pipes that nobody reads.
@Tag("faults")
class LastLinesTest {
    @ParameterizedTest
    @CsvSource({"fatal, 70, ending the process", "halt, 3, last line", "exit, 4, last line"})
    void aProcessEndsDespiteBlockedOutputsAndTheOthersGetItsLastLine(
            String way, int status, String line, @TempDir Path directory) throws Exception {
        Path file = directory.resolve("node.log");

        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Ending.class.getName(),
                                way,
                                file.toString())
                        .start();

        try {
            assertThat(process.waitFor(Duration.ofMinutes(1))).isTrue();
            assertThat(process.exitValue()).isEqualTo(status);
            assertThat(Files.readString(file)).contains(line);
        } finally {
            process.destroyForcibly();
        }
    }

    /// Fills its standard output and standard error, and ends in the given way.
    static final class Ending {
        public static void main(String[] arguments) {
            Logging.useLogback();
            Logging.configure(
                    new Telemetry(
                            false,
                            new HostPort("127.0.0.1", 9090),
                            List.of(),
                            LogLevel.INFO,
                            true,
                            new LogOutputs(List.of("stdout", arguments[1]), 1 << 30, 1),
                            Duration.ZERO,
                            null,
                            256,
                            Duration.ZERO));
            StandardStreams.queue();
            ProcessHalt.whenMemoryRunsOut();
            String filling = "x".repeat(1_000);
            for (int i = 0; i < 1_500; i++) {
                LoggerFactory.getLogger(Ending.class).info(filling);
                System.out.println(filling);
                System.err.println(filling);
            }
            LoggerFactory.getLogger(Ending.class).info("last line");
            switch (arguments[0]) {
                case "halt" -> HostProcess.REAL.halt(3);
                case "exit" -> System.exit(4);
                default -> throw new OutOfMemoryError("on purpose");
            }
        }
    }
}
