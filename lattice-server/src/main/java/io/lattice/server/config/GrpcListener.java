package io.lattice.server.config;

import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.LatticeConfig.ClientCertificates;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The configuration section `listeners.grpc`, which describes the client port.
///
/// @param moreBinds additional addresses to listen on
/// @param plainBinds addresses to listen on in plain text, in addition to the TLS addresses
/// @param tls the node's certificate and the CA of its clients; null for plain text
///     (`insecure = true`)
/// @param cipherSuites the enabled TLS 1.2 cipher suites; empty enables all that are considered
///     secure
/// @param maxConnections connections beyond this number are closed immediately
/// @param idleTimeout a connection without a call is closed after this time
/// @param browsers the CORS origins and host names allowed for requests from browsers
public record GrpcListener(
        HostPort bind,
        List<HostPort> moreBinds,
        List<HostPort> plainBinds,
        @Nullable TlsFiles tls,
        ClientCertificates clientCertificates,
        TlsVersion minTlsVersion,
        List<String> cipherSuites,
        int maxConnections,
        Duration idleTimeout,
        BrowserAccess browsers) {
    public GrpcListener {
        ConfigKeys.GRPC_BIND.require(bind);
        moreBinds = ConfigKeys.GRPC_MORE_BINDS.require(List.copyOf(moreBinds));
        plainBinds = ConfigKeys.GRPC_PLAIN_BINDS.require(List.copyOf(plainBinds));
        ConfigKeys.GRPC_CLIENT_CERTIFICATES.require(clientCertificates);
        ConfigKeys.GRPC_MIN_TLS_VERSION.require(minTlsVersion);
        cipherSuites = ConfigKeys.GRPC_CIPHER_SUITES.require(List.copyOf(cipherSuites));
        ConfigKeys.GRPC_MAX_CONNECTIONS.require(maxConnections);
        ConfigKeys.GRPC_IDLE_TIMEOUT.require(idleTimeout);
    }

    /// Returns the TLS listen addresses, or all listen addresses if the port has no TLS.
    public List<HostPort> binds() {
        return Stream.concat(Stream.of(bind), moreBinds.stream()).toList();
    }

    /// Returns all listen addresses, with and without TLS.
    public List<HostPort> allBinds() {
        return Stream.concat(binds().stream(), plainBinds.stream()).toList();
    }

    /// Returns whether the port accepts only plain text.
    public boolean insecure() {
        return tls == null;
    }

    /// Returns whether the port accepts the scheme (`http` or `https`) of the URL.
    boolean speaks(URI url) {
        return "https".equals(url.getScheme()) ? !insecure() : insecure() || !plainBinds.isEmpty();
    }

    /// Returns whether other machines can reach the port without TLS.
    boolean isOpenWithoutTls() {
        return !(insecure() ? binds() : plainBinds).stream().allMatch(HostPort::isLoopback);
    }
}
