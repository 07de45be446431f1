package io.lattice.gateway.security;

import java.io.IOException;

/// The TLS state for connections between nodes, both inbound and outbound. Thread-safe.
///
/// @param port the TLS of inbound connections
/// @param connections the TLS of outbound connections to other nodes
/// @param callsAsServer whether outbound connections present a server certificate
public record NodeTls(PortTls port, SwappableTls connections, boolean callsAsServer)
        implements TlsReloader.Use {
    /// Uses the same certificate and key for both directions.
    ///
    /// @throws IOException if the material can't be used
    public NodeTls(TlsMaterial material) throws IOException {
        this(PortTls.forNodes(material), new SwappableTls(material), true);
    }

    /// Replaces the material in both directions. The port goes first, because its TLS library may
    /// reject material that loaded successfully.
    @Override
    public void swap(TlsMaterial material) throws IOException {
        port.swap(material);
        connections.swap(material);
    }
}
