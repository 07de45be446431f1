package io.lattice.server.observability;

import io.lattice.gateway.http.HealthEndpoints;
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
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Serves a node's Prometheus metrics, status page and health endpoints on dedicated ports until it
/// is closed. The status page is served only on plain-text ports. There may be no dedicated port at
/// all, in which case this class only supplies the metrics that the client port serves. May be used
/// from any thread.
public final class Telemetry implements AutoCloseable {
    private final CollectorRegistry registry = new CollectorRegistry();
    private final TelemetryServers servers;

    /// Starts serving on the given ports.
    ///
    /// @param ports the dedicated ports; if there are none, only other ports serve [#exposition]
    /// @param node supplies the node's current state; called for each request, on a thread of the
    ///     port
    /// @param libraries supplies the current Dropwizard registries of libraries
    /// @param health the endpoints for health probes
    /// @throws IOException if an address cannot be bound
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
        this.servers =
                new TelemetryServers(ports, pages, instruments.calls(), health, this::exposition);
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

    /// Returns all metrics in the Prometheus text format.
    public String exposition() {
        return MetricsText.of(Collections.list(registry.metricFamilySamples()));
    }

    /// Returns the number of the first plain-text port.
    ///
    /// @throws IllegalStateException if there is none
    public int port() {
        return servers.port();
    }

    /// Stops serving at once.
    @Override
    public void close() {
        servers.close();
    }
}
