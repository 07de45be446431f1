package io.lattice.server.cli;

import static io.lattice.gateway.audit.LogField.keyValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.joran.spi.JoranException;
import com.google.gson.JsonParser;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.LatticeConfig.AuditLog;
import io.lattice.server.config.LatticeConfig.LogLevel;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.config.LogOutputs;
import io.lattice.server.observability.OutputQueue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/// Takes the place of standard output, which is the whole process's.
@Isolated
class LoggingTest {
    private static final LogOutputs STDOUT = new LogOutputs(List.of("stdout"), 1 << 20, 1);

    private final PrintStream console = System.out;
    private final ByteArrayOutputStream captured = new ByteArrayOutputStream();

    @AfterEach
    void restore() throws JoranException {
        System.setOut(console);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        new ContextInitializer(context).autoConfig();
    }

    @Test
    void plainLinesCarryLevelAndMessage() {
        String log = log(LogLevel.INFO, false);

        assertThat(log.lines())
                .singleElement()
                .asString()
                .matches("\\d{4}-\\d\\d-\\d\\dT.* INFO  b \\[.*] own info");
    }

    @Test
    void jsonLinesAreObjects() {
        String log = log(LogLevel.INFO, true);

        assertThat(log.lines())
                .singleElement()
                .asString()
                .startsWith("{")
                .endsWith("}")
                .contains("\"message\":\"own info\"", "\"level\":\"INFO\"");
    }

    @Test
    void librariesAreHeardFromDebugOn() {
        assertThat(log(LogLevel.DEBUG, false)).contains("own debug", "library info");
    }

    /// At debug, gRPC logs each frame: headers as text, messages in hexadecimal digits.
    @Test
    void whatClientsSendIsNeverLogged() throws Exception {
        String secret = "Pw7GeheimXY";
        Metadata metadata = new Metadata();
        metadata.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), secret);
        log(LogLevel.TRACE, false);
        Server server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                        .addService(new HealthStatusManager().getHealthService())
                        .build()
                        .start();
        ManagedChannel channel =
                NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                        .usePlaintext()
                        .build();
        try {
            HealthGrpc.HealthBlockingStub client =
                    HealthGrpc.newBlockingStub(channel)
                            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
            HealthCheckRequest request = HealthCheckRequest.newBuilder().setService(secret).build();

            assertThatThrownBy(() -> client.check(request)).hasMessageContaining("NOT_FOUND");
        } finally {
            channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS);
            server.shutdownNow().awaitTermination();
        }

        assertThat(captured())
                .contains("own debug")
                .doesNotContain(secret)
                .doesNotContainIgnoringCase(
                        HexFormat.of().formatHex(secret.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void requestsThatClientsGetWrongLeaveNoStackTrace() {
        log(LogLevel.INFO, false);
        var grpc = java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerHandler");

        grpc.log(java.util.logging.Level.WARNING, "Stream Error", new IOException("too large"));
        grpc.warning("another");

        assertThat(captured()).contains("another").doesNotContain("Stream Error", "too large");
    }

    @Test
    void aPeersNameThatDoesNotResolveLeavesNoStackTrace() {
        log(LogLevel.INFO, false);
        var grpc = java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

        grpc.log(
                java.util.logging.Level.WARNING,
                "[{0}] Failed to resolve name. status={1}",
                new Object[] {"channel", "UnknownHostException"});
        grpc.warning("another");

        assertThat(captured()).contains("another").doesNotContain("UnknownHostException");
    }

    @Test
    void aLeaderThatEndsItsStreamsLeavesNoWarning() {
        log(LogLevel.INFO, false);
        var ratis =
                LoggerFactory.getLogger("org.apache.ratis.grpc.server.GrpcServerProtocolService");
        String line =
                "n1: APPEND_ENTRIES onError, lastRequest: null: io.grpc.StatusRuntimeException: {}";

        ratis.warn(line, "CANCELLED: client cancelled");
        ratis.warn(line, "INTERNAL: broken frame");

        assertThat(captured()).contains("broken frame").doesNotContain("client cancelled");
    }

    @Test
    void theLinesOfRatisSayWhatTheyMean() {
        log(LogLevel.INFO, false);
        var ratis = LoggerFactory.getLogger("org.apache.ratis.server.RaftServer");

        ratis.warn(
                "Unexpected long sleep: sleep {} but took extra {} (> threshold = {})",
                "900ms",
                "2500000000ns",
                "300ms");
        ratis.warn(
                "n3@group-1: Failed to recognize n1 as leader for APPEND_ENTRIES since peerTerm = 1 < currentTerm = 2");
        ratis.error("something else", new IllegalStateException("its cause"));

        assertThat(captured())
                .contains(
                        "this process did not run for about 2500 ms",
                        "Ratis says: something else",
                        "its cause")
                .doesNotContain("long sleep", "Failed to recognize");
    }

    @Test
    void javaLoggingGoesTheSameWay() {
        log(LogLevel.INFO, false);

        java.util.logging.Logger.getLogger("org.library").warning("library warning");
        java.util.logging.Logger.getLogger("org.library").info("library info");

        assertThat(captured()).contains("WARN  library").doesNotContain("library info");
    }

    @Test
    void theAuditLogIsAFileOfJsonLinesAndNothingElse(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("logs/audit.log");
        captureConsole();
        Logging.configure(
                new Telemetry(
                        true,
                        new HostPort("127.0.0.1", 9090),
                        List.of(),
                        LogLevel.ERROR,
                        false,
                        STDOUT,
                        Duration.ZERO,
                        new AuditLog(file, false, 1 << 20, 2),
                        256,
                        Duration.ZERO));

        LoggerFactory.getLogger("lattice.audit").info("{}", keyValue("who", "client"));

        assertThat(Files.readAllLines(file))
                .singleElement()
                .asString()
                .startsWith("{")
                .contains("\"who\":\"client\"");
        assertThat(own()).isEmpty();
        assertThat(mode(file)).isEqualTo("rw-------");
    }

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @Test
    void theAuditLogMovesOnBySizeAndKeepsSoManyOlderFiles(@TempDir Path directory)
            throws IOException {
        Path file = directory.resolve("audit.log");
        Path oldest = directory.resolve("audit.log.2");
        int bytesMax = 1 << 20;
        String filling = "x".repeat(1_000);
        Files.setPosixFilePermissions(
                Files.createFile(file), PosixFilePermissions.fromString("rw-r--r--"));
        Logging.configure(
                new Telemetry(
                        true,
                        new HostPort("127.0.0.1", 9090),
                        List.of(),
                        LogLevel.ERROR,
                        false,
                        STDOUT,
                        Duration.ZERO,
                        new AuditLog(file, false, bytesMax, 2),
                        256,
                        Duration.ZERO));
        AtomicInteger lines = new AtomicInteger();
        Runnable fillOne =
                () -> {
                    for (int i = 0; i < 100; i++) {
                        LoggerFactory.getLogger("lattice.audit")
                                .info(
                                        "{} {}",
                                        keyValue("line", lines.incrementAndGet()),
                                        keyValue("filling", filling));
                    }
                };

        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    fillOne.run();
                    return Files.exists(oldest)
                            && !Files.readString(oldest).contains("\"line\":1,");
                });

        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).hasSize(3);
        }
        assertThat(Files.size(oldest)).isGreaterThanOrEqualTo(bytesMax);
        int next = 0;
        for (Path part : List.of(oldest, directory.resolve("audit.log.1"), file)) {
            assertThat(mode(part)).as("only the group keeps its access").isEqualTo("rw-r-----");
            for (String line : Files.readAllLines(part)) {
                int number = JsonParser.parseString(line).getAsJsonObject().get("line").getAsInt();
                assertThat(number).isEqualTo(next == 0 ? number : next);
                next = number + 1;
            }
        }
        assertThat(next).isEqualTo(lines.get() + 1);
    }

    @Test
    void severalOutputsGetTheSame(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("logs/node.log");
        captureConsole();
        Logging.configure(
                new Telemetry(
                        false,
                        new HostPort("127.0.0.1", 9090),
                        List.of(),
                        LogLevel.INFO,
                        false,
                        new LogOutputs(List.of("stdout", file.toString()), 1 << 20, 1),
                        Duration.ZERO,
                        null,
                        256,
                        Duration.ZERO));

        LoggerFactory.getLogger("io.lattice.a.b").info("own info");

        String thread = "[" + Thread.currentThread().getName() + "]";
        assertThat(own()).contains("own info");
        assertThat(Files.readString(file).lines().filter(line -> line.contains(thread)))
                .containsExactlyElementsOf(own().lines().toList());
        assertThat(mode(file)).isEqualTo("rw-------");
    }

    @Test
    void withoutAnAuditLogNothingIsWrittenDown() {
        log(LogLevel.TRACE, false);
        captured.reset();

        LoggerFactory.getLogger("lattice.audit").info("who");

        assertThat(own()).isEmpty();
    }

    @Test
    void levelsHoldFromTheFirstLineOn() throws InterruptedException {
        log(LogLevel.INFO, false);
        AtomicBoolean over = new AtomicBoolean();
        Thread library =
                Thread.ofPlatform()
                        .start(() -> {
                            while (!over.get()) {
                                LoggerFactory.getLogger("org.library").debug("library debug");
                            }
                        });
        try {
            for (int i = 0; i < 200; i++) {
                log(LogLevel.INFO, false);
            }
        } finally {
            over.set(true);
            library.join();
        }

        assertThat(captured()).contains("own info").doesNotContain("library debug");
    }

    /// As if the thread had been stopped in the middle.
    @Test
    void aLineThatWasBegunBeforeTheLevelsHeldIsLeftOut() {
        log(LogLevel.INFO, false);
        var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        var library = (Logger) LoggerFactory.getLogger("org.library");

        for (Level level : List.of(Level.DEBUG, Level.WARN)) {
            var line = new LoggingEvent("", library, level, "late " + level, null, null);
            root.iteratorForAppenders().forEachRemaining(appender -> appender.doAppend(line));
        }

        assertThat(own()).contains("late WARN").doesNotContain("late DEBUG");
    }

    @Test
    void droppedLinesAreReportedInTheFormOfTheLog() {
        log(LogLevel.ERROR, true);

        LoggerFactory.getLogger("io.lattice.a.b").error("x".repeat(3 << 20));

        assertThat(own()).isEmpty();
        assertThat(captured()).contains("lines were dropped", "\"left_out\":1");
    }

    @Test
    void errorSilencesTheRest() {
        assertThat(log(LogLevel.ERROR, false)).isEmpty();
    }

    private String log(LogLevel level, boolean json) {
        captureConsole();
        Logging.configure(
                new Telemetry(
                        false,
                        new HostPort("127.0.0.1", 9090),
                        List.of(),
                        level,
                        json,
                        STDOUT,
                        Duration.ZERO,
                        null,
                        256,
                        Duration.ZERO));
        LoggerFactory.getLogger("io.lattice.a.b").info("own info");
        LoggerFactory.getLogger("io.lattice.a.b").debug("own debug");
        LoggerFactory.getLogger("org.library").info("library info");
        return own();
    }

    private void captureConsole() {
        System.setOut(new PrintStream(captured, true, StandardCharsets.UTF_8));
    }

    private String captured() {
        OutputQueue.flushAll();
        return captured.toString(StandardCharsets.UTF_8);
    }

    /// Returns this thread's lines. Nodes that earlier tests have closed may still log.
    private String own() {
        String thread = Thread.currentThread().getName();
        return captured()
                .lines()
                .filter(line ->
                        line.contains("[" + thread + "]") || line.contains('"' + thread + '"'))
                .collect(Collectors.joining("\n"));
    }
}
