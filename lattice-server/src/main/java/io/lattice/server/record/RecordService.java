package io.lattice.server.record;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.inspect.ViewExchange;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.DiagnosticsRequest;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.record.RecordFolder.Lines;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// Serves the calls `ReadRecord` and `Diagnostics`. One call at a time reads intervals, so that clients can occupy one processor
/// at most. The methods block. Thread-safe.
public final class RecordService implements ViewExchange.Records {
    private static final long WAIT_SECONDS_MAX = 4;
    private static final int THREADS_MAX = 2_000;
    private static final int FRAMES_MAX = 64;

    private final LatticeConfig config;
    private final RecordFolder folder;
    private final Recorder recorder;
    private final LiveTenants tenants;
    private final Supplier<String> metrics;
    private final Lock reading = new ReentrantLock(true);

    /// Creates the service.
    ///
    /// @param metrics supplies the page `/metrics`
    public RecordService(
            LatticeConfig config,
            Recorder recorder,
            LiveTenants tenants,
            Supplier<String> metrics) {
        this.config = config;
        this.folder = new RecordFolder(config.paths().dataDir());
        this.recorder = recorder;
        this.tenants = tenants;
        this.metrics = metrics;
    }

    /// Describes a node's version and its configuration.
    public static DiagnosticsResponse describe(LatticeConfig config) {
        StringBuilder text =
                new StringBuilder(
                        "# Lattice %s on Java %s, %s %s, with %d processors and a heap of %d MiB%n"
                                .formatted(
                                        BuildVersion.lattice(),
                                        Runtime.version(),
                                        System.getProperty("os.arch"),
                                        System.getProperty("os.version"),
                                        Runtime.getRuntime().availableProcessors(),
                                        Runtime.getRuntime().maxMemory() >> 20));
        config.settings().forEach(line -> text.append(line).append('\n'));
        return DiagnosticsResponse.newBuilder()
                .setNode(config.cluster().nodeId())
                .setText(text.toString())
                .build();
    }

    @Override
    public RecordResponse read(Viewer viewer, RecordRequest request) throws InterruptedException {
        if (!reading.tryLock(WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
            throw Status.UNAVAILABLE
                    .withDescription(
                            "lattice: the node is busy reading its record for others. Try again in a moment.")
                    .asRuntimeException();
        }
        try {
            return folder.page(request, recorder.visibleTo(viewer))
                    .setNode(config.cluster().nodeId())
                    .build();
        } catch (IOException e) {
            throw unreadable(e);
        } finally {
            reading.unlock();
        }
    }

    @Override
    public DiagnosticsResponse diagnostics(Viewer viewer, DiagnosticsRequest request) {
        boolean bare =
                request.getHideKeys() || !(viewer.seesAllClients() || tenants.get().count() == 1);
        try {
            return DiagnosticsResponse.newBuilder()
                    .setNode(config.cluster().nodeId())
                    .setText(
                            switch (request.getPart()) {
                                case CONFIGURATION -> describe(config).getText();
                                case THREADS -> threads();
                                case METRICS -> metrics.get();
                                case WARNINGS -> folder.text(Lines.WARNINGS, bare);
                                case SLOW_REQUESTS -> folder.text(Lines.SLOW_REQUESTS, bare);
                                case UNRECOGNIZED ->
                                        throw Status.UNIMPLEMENTED.asRuntimeException();
                            })
                    .build();
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private static StatusRuntimeException unreadable(IOException failure) {
        return Status.FAILED_PRECONDITION
                .withDescription(
                        "lattice: the node cannot read its record. Check the folder record in its data directory.")
                .withCause(failure)
                .asRuntimeException();
    }

    private static String threads() {
        StringBuilder text = new StringBuilder();
        ThreadInfo[] threads =
                ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, FRAMES_MAX);
        for (ThreadInfo thread : Arrays.stream(threads).limit(THREADS_MAX).toList()) {
            text.append('"')
                    .append(thread.getThreadName())
                    .append("\" ")
                    .append(thread.getThreadState());
            if (thread.getLockOwnerName() != null) {
                text.append(" on ")
                        .append(thread.getLockName())
                        .append(", held by \"")
                        .append(thread.getLockOwnerName())
                        .append('"');
            }
            for (StackTraceElement frame : thread.getStackTrace()) {
                text.append("\n    at ").append(frame);
            }
            text.append("\n\n");
        }
        return text.toString();
    }
}
