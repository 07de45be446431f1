package io.lattice.server.observability;

import io.lattice.gateway.security.PortTls;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The addresses on which a node serves metrics and health checks, in addition to the client port.
///
/// @param plain the plain-text addresses, which also serve the status page unless they are Unix sockets
/// @param secured the TLS addresses, which do not serve the status page
/// @param tls the TLS setup of the secured addresses; may be null if there are none
public record TelemetryPorts(
        List<? extends SocketAddress> plain, List<SocketAddress> secured, @Nullable PortTls tls) {
    public TelemetryPorts {
        plain = List.copyOf(plain);
        secured = List.copyOf(secured);
        if (tls == null && !secured.isEmpty()) {
            throw new IllegalArgumentException(
                    "internal error: TLS addresses are given for the metrics port, but no certificates");
        }
    }

    /// Returns a single plain-text address.
    static TelemetryPorts plain(InetSocketAddress address) {
        return new TelemetryPorts(List.of(address), List.of(), null);
    }
}
