package io.lattice.server.observability;

import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.http.Limits;
import io.lattice.raft.metrics.LibraryMetrics;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.exporter.common.TextFormat;
import io.prometheus.client.hotspot.BufferPoolsExports;
import io.prometheus.client.hotspot.ClassLoadingExports;
import io.prometheus.client.hotspot.GarbageCollectorExports;
import io.prometheus.client.hotspot.MemoryPoolsExports;
import io.prometheus.client.hotspot.StandardExports;
import io.prometheus.client.hotspot.ThreadExports;
import io.prometheus.client.hotspot.VersionInfoExports;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The telemetry of one node: its metrics and status view, served with its health on ports of their own while it is open. Any
/// thread.
public final class Telemetry implements AutoCloseable {
    private static final Limits SECURED_LIMITS =
            new Limits(
                    64,
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(10),
                    Duration.ofSeconds(10),
                    4_096,
                    "its fixed limit");

    private final CollectorRegistry registry = new CollectorRegistry();
    private final List<TelemetryServer> servers = new ArrayList<>();
    private @Nullable ClientPort secured;

    /// Begins to serve.
    ///
    /// @param ports if there are none, others serve [#exposition]
    /// @param node makes a picture of the node; called for each request, on a thread of the port
    /// @param libraries the dropwizard registries of libraries as they are now
    /// @param health for probes
    /// @throws IOException if the address can't be bound
    public static Telemetry serve(
            TelemetryPorts ports,
            Supplier<NodeSnapshot> node,
            Instruments instruments,
            Supplier<List<LibraryMetrics>> libraries,
            HealthEndpoints health)
            throws IOException {
        return new Telemetry(ports, node, instruments, libraries, health);
    }

    private Telemetry(
            TelemetryPorts ports,
            Supplier<NodeSnapshot> node,
            Instruments instruments,
            Supplier<List<LibraryMetrics>> libraries,
            HealthEndpoints health)
            throws IOException {
        new NodeCollector(node, instruments).register(registry);
        new DropwizardCollector(libraries).register(registry);
        new StandardExports().register(registry);
        new MemoryPoolsExports().register(registry);
        new BufferPoolsExports().register(registry);
        new GarbageCollectorExports().register(registry);
        new ThreadExports().register(registry);
        new ClassLoadingExports().register(registry);
        new VersionInfoExports().register(registry);
        Map<String, TelemetryServer.Page> pages = pages(new StatusView(node, instruments.calls()));
        boolean done = false;
        try {
            for (InetSocketAddress address : ports.plain()) {
                servers.add(TelemetryServer.start(address, pages, health));
            }
            if (!ports.secured().isEmpty()) {
                secured = securedPort(ports, instruments.calls(), health);
            }
            done = true;
        } finally {
            if (!done) {
                close();
            }
        }
    }

    /// The client port without its services.
    private ClientPort securedPort(TelemetryPorts ports, CallMetrics calls, HealthEndpoints health)
            throws IOException {
        return ClientPort.start(
                new ClientPort.Listeners(ports.secured(), List.of(), ports.tls()),
                SECURED_LIMITS,
                List.of(),
                List.of(),
                List.of(),
                calls,
                BrowserAccess.ALL,
                health,
                this::exposition);
    }

    private Map<String, TelemetryServer.Page> pages(StatusView status) {
        String page = StatusView.page();
        return Map.of(
                "/",
                new TelemetryServer.Page("text/html; charset=utf-8", () -> page),
                "/status.json",
                new TelemetryServer.Page("application/json", status::json),
                "/metrics",
                new TelemetryServer.Page(TextFormat.CONTENT_TYPE_004, this::exposition));
    }

    /// All metrics in Prometheus' text form.
    public String exposition() {
        StringWriter text = new StringWriter();
        try {
            TextFormat.write004(text, registry.metricFamilySamples());
        } catch (IOException e) {
            throw new UncheckedIOException("a string can't be written", e);
        }
        return text.toString();
    }

    /// The first port that is served.
    ///
    /// @throws IllegalStateException if there is none
    public int port() {
        if (servers.isEmpty()) {
            throw new IllegalStateException("telemetry has no port");
        }
        return servers.getFirst().port();
    }

    /// Stops serving at once.
    @Override
    public void close() {
        servers.forEach(TelemetryServer::close);
        if (secured != null) {
            secured.close();
        }
    }
}
