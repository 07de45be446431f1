package io.lattice.server.observability;

import io.lattice.gateway.security.PortTls;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Where telemetry is served besides the client port.
///
/// @param plain with the status view
/// @param secured without it
/// @param tls of the secured ones; null if there are none
public record TelemetryPorts(
        List<InetSocketAddress> plain, List<SocketAddress> secured, @Nullable PortTls tls) {
    public TelemetryPorts {
        plain = List.copyOf(plain);
        secured = List.copyOf(secured);
        if (tls == null && !secured.isEmpty()) {
            throw new IllegalArgumentException("found addresses for TLS without certificates");
        }
    }

    /// One without TLS.
    static TelemetryPorts plain(InetSocketAddress address) {
        return new TelemetryPorts(List.of(address), List.of(), null);
    }
}
