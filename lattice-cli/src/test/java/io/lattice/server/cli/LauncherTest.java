package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `bin/lattice` and `bin/etcd` with the options of the distribution, on this Java runtime. They
/// run without a `PATH`.
@Tag("faults")
class LauncherTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final Path JAVA = Path.of(System.getProperty("java.home"));
    private static final String BUILD = UUID.randomUUID().toString().replace("-", "");

    @TempDir static Path compiled;
    @TempDir Path directory;

    private final Map<String, String> environment = new HashMap<>();

    private record Ended(int status, String output) {}

    @BeforeAll
    static void compile() throws Exception {
        Ended build =
                finish(new ProcessBuilder("../scripts/build-launcher", compiled.toString(), BUILD));
        assertThat(build.status()).as(build.output()).isZero();
    }

    /// Lays out a release without classes.
    @BeforeEach
    void install() throws IOException {
        for (String name : List.of("bin/lattice", "bin/etcd", "lib/build-" + BUILD)) {
            Files.copy(compiled.resolve(name), home(name));
        }
        write("config/jvm.options", Files.readString(Path.of("../config/jvm.options")));
        write("lib/classpath", "none.jar\n");
        environment.put("JAVA_HOME", JAVA.toString());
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

    @Test
    void anotherCollectorKeepsItsOwnTimeGoal() throws Exception {
        assertThat(flags("")).contains("GCTimeRatio");
        assertThat(flags("-XX:+UseParallelGC")).doesNotContain("GCTimeRatio");
    }

    @ParameterizedTest
    @CsvSource({
        "status, true",
        "tenant, true",
        "statsu, true",
        "start, false",
        "backup, false",
        "@arguments, false"
    })
    void onlyLightCommandsDoWithoutTheOptimizingCompiler(String command, boolean light)
            throws Exception {
        environment.put("LATTICE_JAVA_OPTS", "-XX:+PrintCommandLineFlags");

        String flags = run(home("bin/lattice"), command).output();

        assertThat(flags).contains("-XX:+UseG1GC");
        assertThat(flags.contains("-XX:TieredStopAtLevel=1")).isEqualTo(light);
    }

    @ParameterizedTest
    @CsvSource({"status, commands.aot", "tenant, commands.aot", "start, lattice.aot"})
    void lightCommandsHaveTheirOwnClassCache(String command, String cache) throws Exception {
        Files.createSymbolicLink(home("runtime"), JAVA);
        write("lib/lattice.aot", "");
        write("lib/commands.aot", "");
        environment.put("LATTICE_JAVA_OPTS", "-XX:+PrintCommandLineFlags");

        assertThat(run(home("bin/lattice"), command).output()).contains("/lib/" + cache);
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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[limits]\nmemory_bytes = 1073741824\n",
                "\uFEFF# memory_bytes = 2147483648\r\nlimits.\"memory_bytes\"=1_073_741_824 # 1 GiB\r\n",
                "limits = { txn_ops = 5, memory_bytes = +1073741824 }"
            })
    void theHeapIsAQuarterOfTheBudgetInTheFile(String text) throws Exception {
        Path file = Files.writeString(directory.resolve("lattice.toml"), text);
        environment.put("LATTICE_JAVA_OPTS", "-XX:+PrintCommandLineFlags");

        assertThat(run(home("bin/lattice"), "start", "--config", file.toString()).output())
                .contains("-XX:MaxHeapSize=" + (256 << 20));
    }

    @Test
    void theBudgetInTheVariableAlsoHoldsForEtcd() throws Exception {
        environment.put("LATTICE_JAVA_OPTS", "-XX:+PrintCommandLineFlags");
        environment.put("LATTICE_LIMITS_MEMORY_BYTES", Long.toString(512 << 20));

        assertThat(run(home("bin/etcd")).output()).contains("-XX:MaxHeapSize=" + (128 << 20));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1GiB", "1000", "-1", "99999999999999999999999"})
    void aBadBudgetIsRefused(String value) throws Exception {
        environment.put("LATTICE_LIMITS_MEMORY_BYTES", value);

        Ended ended = run(home("bin/etcd"));

        assertThat(ended.status()).isEqualTo(1);
        assertThat(ended.output())
                .contains("invalid value \"" + value + "\" for LATTICE_LIMITS_MEMORY_BYTES")
                .contains("expected a number of bytes from 402653184");
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:ActiveProcessorCount=64 -XX:MaxRAM=512m, 2, 2",
        "-XX:ActiveProcessorCount=64 -Xmx512m, 8, 4",
        "-XX:ActiveProcessorCount=64 -Xmx512m -XX:ParallelGCThreads=20, 20, 4",
        "-XX:ActiveProcessorCount=4 -Xmx512m, 4, 3"
    })
    void theThreadsOfTheRuntimeFollowTheBudget(String given, int collectors, int compilers)
            throws Exception {
        environment.put("LATTICE_JAVA_OPTS", given + " -XX:+PrintFlagsFinal");

        assertThat(run(home("bin/etcd")).output())
                .containsPattern(" ParallelGCThreads += " + collectors + " ")
                .containsPattern(" CICompilerCount += " + compilers + " ");
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:MaxRAM=1g, true",
        "-XX:MaxRAM=512m, false",
        "-XX:MaxRAM=1g -XX:-UseTransparentHugePages, false"
    })
    void aNodeWithEnoughMemoryAsksForHugePages(String given, boolean wanted) throws Exception {
        Path kernel = Path.of("/sys/kernel/mm/transparent_hugepage");
        boolean offered =
                Files.exists(kernel.resolve("hpage_pmd_size"))
                        && Files.readString(kernel.resolve("enabled")).contains("[madvise]")
                        && Files.readString(kernel.resolve("hpage_pmd_size")).equals("2097152\n");
        environment.put("LATTICE_JAVA_OPTS", given + " -XX:+PrintFlagsFinal");

        assertThat(run(home("bin/etcd")).output())
                .containsPattern(" UseTransparentHugePages += " + (wanted && offered) + " ");
    }

    @Test
    void tooLittleMemoryForAnyBudgetIsReported() throws Exception {
        environment.put("LATTICE_JAVA_OPTS", "-XX:MaxRAM=200m");

        assertThat(run(home("bin/etcd")).output())
                .contains("has 200 MiB of memory, but a node needs at least 384 MiB");
    }

    @ParameterizedTest
    @CsvSource({"512m, true", "1g, false"})
    void aBudgetBeyondTheMemoryIsReported(String memory, boolean reported) throws Exception {
        environment.put("LATTICE_JAVA_OPTS", "-XX:MaxRAM=" + memory);
        environment.put("LATTICE_LIMITS_MEMORY_BYTES", Long.toString(1 << 30));

        String output = run(home("bin/etcd")).output();

        assertThat(output.contains("limits.memory_bytes is 1024 MiB, but"))
                .as(output)
                .isEqualTo(reported);
    }

    /// It would be code for the processor of the machine that built the cache.
    @Test
    void noMachineCodeIsTakenFromTheClassCache() throws Exception {
        Files.createSymbolicLink(home("runtime"), JAVA);
        write("lib/commands.aot", "");

        assertThat(flags(""))
                .contains("-XX:AOTCache=", "-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
    }

    /// Java refuses to start with both options.
    @Test
    void anOptionForClassSharingReplacesTheClassCache() throws Exception {
        Files.createSymbolicLink(home("runtime"), JAVA);
        write("lib/commands.aot", "");

        assertThat(flags("-Xshare:off")).contains("-XX:+UseG1GC").doesNotContain("-XX:AOTCache=");
    }

    @Test
    void aStartSaysHowToMendJarsOfAnotherTime() throws Exception {
        Files.createSymbolicLink(home("runtime"), JAVA);
        write("lib/lattice.aot", "");
        write("lib/none.jar", "");

        assertThat(run(home("bin/etcd")).output()).contains("touch -d @1767225600");
    }

    @Test
    void theFileOfOptionsMayComeFromAnyEditor() throws Exception {
        write("config/jvm.options", "\uFEFF-Xmx100m\r\n# -Xmx1g\r\n\r\n -XX:+UseZGC # why");

        assertThat(flags("")).contains("-XX:MaxHeapSize=" + (100 << 20), "-XX:+UseZGC");
    }

    @Test
    void optionsMayBeWrittenAsForTheCommandJava() throws Exception {
        Files.writeString(directory.resolve("more"), "-Xmx100m\n");

        assertThat(flags("-server --add-opens java.base/java.lang=ALL-UNNAMED @more"))
                .contains("-XX:MaxHeapSize=" + (100 << 20));
    }

    @Test
    void quotesInAFileOfOptionsProtectBlanksAndHashSigns() throws Exception {
        write(
                "config/jvm.options",
                "-XX:ErrorFile=\"it's #1\" '-XX:HeapDumpPath=a \"b\"' # it's why");

        assertThat(flags("")).contains("-XX:ErrorFile=it's #1 ", "-XX:HeapDumpPath=a \"b\" ");
    }

    @Test
    void optionsForOtherJavaProgramsAreIgnored() throws Exception {
        for (String name : List.of("JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS")) {
            environment.put(name, "-XX:MaxPermSize=256m");
        }
        Files.writeString(directory.resolve(".hotspotrc"), "+UseSerialGC\n");
        Files.writeString(directory.resolve(".hotspot_compiler"), "exclude *.*\n");

        assertThat(flags("")).doesNotContain("Picked up", "MaxPermSize", ".hotspot");
    }

    @Test
    void argumentsArriveAsTheyAreInAnyLocale() throws Exception {
        addClasses();
        environment.put("LC_ALL", "POSIX");
        Files.writeString(directory.resolve("file"), "--version");
        String script = "exec \"$0\" \"@file * $(printf '\\303\\251')\"";

        Ended ended = run(Path.of("/bin/sh"), "-c", script, home("bin/etcd").toString());

        assertThat(ended.output()).contains("@file * é");
    }

    @Test
    void aNodeIsCalledEtcdAndHearsSignalsThatItsParentIgnored() throws Exception {
        addClasses();
        Path log = directory.resolve("log");
        Path etcd = home("bin/etcd");
        String client = freeUrl();
        List<String> command =
                List.of(
                        etcd.toString(),
                        "--listen-client-urls=" + client,
                        "--advertise-client-urls=" + client,
                        "--listen-peer-urls=" + freeUrl());
        List<String> parent =
                new ArrayList<>(List.of("env", "--ignore-signal=INT,QUIT,HUP", "--block-signal"));
        parent.addAll(command);
        Process node =
                process(parent).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            String pid = String.valueOf(node.pid());
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(log).content().contains("ready to serve"));

            Path proc = Path.of("/proc", pid);
            assertThat(Files.readString(proc.resolve("comm"))).isEqualTo("etcd\n");
            assertThat(proc.resolve("exe").toRealPath()).isEqualTo(etcd.toRealPath());
            assertThat(Files.readString(proc.resolve("cmdline")))
                    .isEqualTo(String.join("\0", command) + "\0");
            String signals =
                    "for s in HUP USR1 ALRM XCPU VTALRM PROF IO PWR 40; do kill -$s $0; done";
            assertThat(run(Path.of("/bin/sh"), "-ec", signals, pid)).isEqualTo(new Ended(0, ""));
            assertThat(run(JAVA.resolve("bin/jcmd"), pid, "VM.version").output()).contains("JDK");
            run(Path.of("/bin/sh"), "-c", "kill -INT $0", pid);
            assertThat(node.waitFor(LIMIT)).isTrue();
            assertThat(node.exitValue()).isZero();
        } finally {
            node.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "version, version",
        "-V, version",
        "--help, help",
        "help, help",
        "completion, completion"
    })
    void aFixedTextIsPrintedWithoutJavaUnlessJavaGetsOptions(String argument, String record)
            throws Exception {
        write("lib/lattice-" + record, "recorded\n");

        assertThat(run(home("bin/lattice"), argument)).isEqualTo(new Ended(0, "recorded\n"));
        assertThat(run(home("bin/lattice"), argument, "--json").output())
                .doesNotContain("recorded");
        environment.put("LATTICE_JAVA_OPTS", "-Xmx64m");
        assertThat(run(home("bin/lattice"), argument).output()).doesNotContain("recorded");
    }

    @Test
    void aCopyFindsTheReleaseThatItCameFrom() throws Exception {
        write("lib/etcd-version", "this release\n");
        restrictRelease();

        assertThat(run(copy(), "--version")).isEqualTo(new Ended(0, "this release\n"));
    }

    @Test
    void aCopyRunsAnyReleaseThatItsVariableNames() throws Exception {
        write("lib/etcd-version", "another release\n");
        Files.delete(home("lib/build-" + BUILD));
        restrictRelease();
        environment.put("LATTICE_HOME", home("").toString());

        assertThat(run(copy(), "--version")).isEqualTo(new Ended(0, "another release\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"..", "lib", "config/jvm.options"})
    void aCopyRefusesAReleaseThatOthersCanChange(String name) throws Exception {
        restrictRelease();
        Path shared = home(name).toRealPath();
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
        environment.put("LATTICE_HOME", home("").toString());

        Ended ended = run(copy(), "--version");

        assertThat(ended.status()).isOne();
        assertThat(ended.output()).contains("another user can change " + shared + ".");
    }

    @ParameterizedTest
    @ValueSource(strings = {"grpc-proxy", "gateway"})
    void aProxyIsHandedOverToTheShippedEtcd(String proxy) throws Exception {
        Path real = write("libexec/etcd", "#!/bin/sh\nprintf '%s,' \"$@\"\nexit 7\n");
        Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rwxr-xr-x"));

        assertThat(run(home("bin/etcd"), proxy, "start", "a b"))
                .isEqualTo(new Ended(7, proxy + ",start,a b,"));
    }

    /// Returns the options that the runtime reports when the launcher is given these. With one
    /// processor the runtime by itself would choose SerialGC.
    private String flags(String given) throws Exception {
        environment.put(
                "LATTICE_JAVA_OPTS",
                given + " -XX:ActiveProcessorCount=1 -XX:+PrintCommandLineFlags");
        String output = run(home("bin/lattice")).output();
        // The runtime has started if it misses the main class.
        assertThat(output).contains("NoClassDefFoundError: io/lattice/server/cli/Main");
        return output;
    }

    private void addClasses() throws IOException {
        List<String> names = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            names.add("entry" + names.size());
            Files.createSymbolicLink(
                    home("lib/" + names.getLast()), Path.of(entry).toAbsolutePath());
        }
        Files.write(home("lib/classpath"), names);
        environment.put("LATTICE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    }

    /// Makes the release's permissions independent of the umask.
    private void restrictRelease() throws Exception {
        assertThat(finish(new ProcessBuilder("chmod", "-R", "go-w", directory.toString())).status())
                .isZero();
    }

    private Path copy() throws IOException {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        return Files.copy(home("bin/etcd"), bin.resolve("etcd"));
    }

    /// Returns a path in the release, whose parent exists.
    private Path home(String name) throws IOException {
        Path path = directory.resolve("a release").resolve(name);
        Files.createDirectories(path.getParent());
        return path;
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(home(name), text);
    }

    private static String freeUrl() {
        return "http://127.0.0.1:" + FreePorts.next();
    }

    private Ended run(Path program, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(arguments));
        return finish(process(command));
    }

    private ProcessBuilder process(List<String> command) {
        ProcessBuilder process = new ProcessBuilder(command).directory(directory.toFile());
        process.environment().clear();
        process.environment().putAll(environment);
        return process;
    }

    private static Ended finish(ProcessBuilder builder) throws Exception {
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Ended(process.waitFor(), output);
    }
}
