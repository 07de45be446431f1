package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Map;

/// Shifts the wall clock of individual test nodes, even while they run. A small preloaded C library
/// adds an offset to the time that libc returns. The monotonic clock is unaffected. Requires gcc.
/// Thread-safe.
///
/// libfaketime is not used because it takes a lock on every clock read, including monotonic ones,
/// which makes a node take minutes to start.
public final class WallClock {
    private static final String NAME = "wall_clock";
    private static final Duration SEEN_LIMIT = Duration.ofSeconds(60);

    private final Path library;

    private WallClock(Path library) {
        this.library = library;
    }

    /// Compiles the library into `folder`.
    ///
    /// @throws IllegalStateException with gcc's output, if compilation fails
    public static WallClock create(Path folder) {
        return new WallClock(Preloaded.compile(NAME, folder));
    }

    /// Returns the environment variables that the node's process needs.
    Map<String, String> environment(NodeSpec node) {
        if (!Files.exists(control(node))) {
            write(node, Duration.ZERO);
        }
        return Map.of(
                "LD_PRELOAD",
                library.toString(),
                "LATTICE_IT_WALL_CLOCK",
                control(node).toString());
    }

    /// Moves the clock of a running node, and waits until the node sees it.
    ///
    /// @param ahead of the machine's clock; negative: behind it
    public void jump(NodeSpec node, Duration ahead) {
        write(node, ahead);
        Await.until(
                node.name() + " sees its clock jump",
                SEEN_LIMIT,
                () -> {
                    Duration seen = Duration.between(Instant.now(), timeOf(node));
                    return seen.minus(ahead).abs().compareTo(Duration.ofMinutes(1)) < 0;
                });
    }

    /// Returns the time in the `Date` header of a response from the node's telemetry port.
    private static Instant timeOf(NodeSpec node) throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<Void> response =
                    client.send(
                            HttpRequest.newBuilder(
                                            URI.create(
                                                    "http://%s:%d/"
                                                            .formatted(
                                                                    node.host(),
                                                                    node.metricsPort())))
                                    .timeout(Duration.ofSeconds(5))
                                    .build(),
                            HttpResponse.BodyHandlers.discarding());
            String date = response.headers().firstValue("Date").orElseThrow();
            return ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
        }
    }

    /// Writes the offset in place, because the process has memory-mapped the file.
    private static void write(NodeSpec node, Duration ahead) {
        ByteBuffer seconds =
                ByteBuffer.allocate(Long.BYTES)
                        .order(ByteOrder.nativeOrder())
                        .putLong(0, ahead.toSeconds());
        try {
            Files.createDirectories(node.directory());
            try (FileChannel file =
                    FileChannel.open(
                            control(node), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                file.write(seconds, 0);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path control(NodeSpec node) {
        return node.directory().resolve("wall-clock");
    }
}
