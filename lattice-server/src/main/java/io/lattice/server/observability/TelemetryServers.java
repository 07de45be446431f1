package io.lattice.server.observability;

import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.http.Limits;
import io.lattice.gateway.security.PortTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The servers on a node's [TelemetryPorts], which run until they are closed. May be used from any
/// thread.
public final class TelemetryServers implements AutoCloseable {
    private static final Limits PORT_LIMITS =
            new Limits(
                    64,
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(10),
                    Duration.ofSeconds(10),
                    4_096,
                    "the fixed limit of a metrics port");

    private final List<TelemetryServer> servers = new ArrayList<>();
    private final List<ClientPort> clientPorts = new ArrayList<>();

    /// Starts serving only the health endpoints.
    ///
    /// @throws IOException if an address cannot be bound
    public static TelemetryServers ofHealth(TelemetryPorts ports, HealthEndpoints health)
            throws IOException {
        CallMetrics calls = new CallMetrics(List.of());
        return new TelemetryServers(ports, Map.of(), calls, health, null);
    }

    /// Starts serving.
    ///
    /// @param pages the pages of the plain-text TCP ports, by path
    /// @param metrics produces `/metrics` on the other ports; null disables that page
    TelemetryServers(
            TelemetryPorts ports,
            Map<String, TelemetryServer.Page> pages,
            CallMetrics calls,
            HealthEndpoints health,
            @Nullable Supplier<String> metrics)
            throws IOException {
        boolean done = false;
        try {
            for (SocketAddress address : ports.plain()) {
                if (address instanceof InetSocketAddress inet) {
                    servers.add(TelemetryServer.start(inet, pages, health));
                } else {
                    clientPorts.add(clientPort(List.of(address), null, calls, health, metrics));
                }
            }
            if (!ports.secured().isEmpty()) {
                clientPorts.add(clientPort(ports.secured(), ports.tls(), calls, health, metrics));
            }
            done = true;
        } finally {
            if (!done) {
                close();
            }
        }
    }

    /// Starts a client port without gRPC services, for TLS and Unix sockets, which
    /// [TelemetryServer] does not support.
    private static ClientPort clientPort(
            List<SocketAddress> addresses,
            @Nullable PortTls tls,
            CallMetrics calls,
            HealthEndpoints health,
            @Nullable Supplier<String> metrics)
            throws IOException {
        return ClientPort.start(
                new ClientPort.Listeners(addresses, List.of(), tls),
                PORT_LIMITS,
                List.of(),
                List.of(),
                List.of(),
                calls,
                BrowserAccess.UNREADABLE,
                health,
                metrics);
    }

    int port() {
        if (servers.isEmpty()) {
            throw new IllegalStateException("internal error: telemetry has no port");
        }
        return servers.getFirst().port();
    }

    /// Stops serving at once.
    @Override
    public void close() {
        servers.forEach(TelemetryServer::close);
        clientPorts.forEach(ClientPort::close);
    }
}
