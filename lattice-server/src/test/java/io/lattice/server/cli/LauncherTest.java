package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `bin/lattice` with the options of the distribution, on this Java runtime.
class LauncherTest {
    /// With one processor the runtime by itself would choose SerialGC.
    private static final String TELL =
            " -XX:ActiveProcessorCount=1 -XX:+PrintCommandLineFlags -version";

    @TempDir Path home;

    @BeforeEach
    void install() throws IOException {
        Files.copy(Path.of("src/launcher/lattice"), folder("bin").resolve("lattice"));
        Files.copy(Path.of("../config/jvm.options"), folder("config").resolve("jvm.options"));
        Files.writeString(folder("lib").resolve("classpath"), "none.jar\n");
    }

    private Path folder(String name) throws IOException {
        return Files.createDirectory(home.resolve(name));
    }

    @ParameterizedTest
    @CsvSource({
        "-Xmx1g, G1",
        "-XX:+UseStringDeduplication -XX:MaxGCPauseMillis=50, G1",
        "-Xmx1g -XX:+UseParallelGC, Parallel",
        "-XX:+UseZGC, Z"
    })
    void theCollectorIsReplacedOnlyByAnother(String given, String collector) throws Exception {
        assertThat(flags(given)).contains("-XX:+Use" + collector + "GC");
    }

    /// The class cache needs compressed references.
    @Test
    void theHeapOfALargeMachineKeepsCompressedReferences() throws Exception {
        assertThat(flags("-XX:MaxRAM=1t")).contains("-XX:+UseCompressedOops");
    }

    @Test
    void aLargerHeapCanBeAskedFor() throws Exception {
        assertThat(flags("-Xmx64g")).contains("-XX:MaxHeapSize=" + (64L << 30));
    }

    /// It would be code for the processor of the machine that built the cache.
    @Test
    void noMachineCodeIsTakenFromTheClassCache() throws Exception {
        Files.createSymbolicLink(home.resolve("runtime"), Path.of(System.getProperty("java.home")));
        Files.createFile(home.resolve("lib/lattice.aot"));

        assertThat(flags(""))
                .contains("-XX:AOTCache=", "-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
    }

    /// Returns the options that the runtime reports when the launcher is given these.
    private String flags(String given) throws Exception {
        ProcessBuilder launcher =
                new ProcessBuilder("sh", home.resolve("bin/lattice").toString())
                        .redirectErrorStream(true);
        launcher.environment().put("JAVA_HOME", System.getProperty("java.home"));
        launcher.environment().put("LATTICE_JAVA_OPTS", given + TELL);

        Process java = launcher.start();
        String told = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(java.waitFor()).as(told).isZero();
        return told;
    }
}
