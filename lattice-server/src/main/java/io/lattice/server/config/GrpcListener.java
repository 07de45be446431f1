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

/// Section `listeners.grpc`: the client port.
///
/// @param moreBinds where it listens besides
/// @param plainBinds where it listens in plain text, beside TLS
/// @param tls the node's certificate and the CA of its clients; null: plain text
///     (`insecure = true`)
/// @param cipherSuites those of TLS 1.2 that are spoken; empty: all that are sound
/// @param maxConnections connections beyond this number are closed at once
/// @param idleTimeout a connection without a call is closed after this time
/// @param browsers what pages may do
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

    /// Where it listens with TLS, or, if it has none, at all.
    public List<HostPort> binds() {
        return Stream.concat(Stream.of(bind), moreBinds.stream()).toList();
    }

    /// All addresses that it listens on.
    public List<HostPort> allBinds() {
        return Stream.concat(binds().stream(), plainBinds.stream()).toList();
    }

    /// Whether the port speaks nothing but plain text.
    public boolean insecure() {
        return tls == null;
    }

    /// Whether clients can reach it by a URL of that kind.
    boolean speaks(URI url) {
        return "https".equals(url.getScheme()) ? !insecure() : insecure() || !plainBinds.isEmpty();
    }

    /// Whether it can be reached from other machines without TLS.
    boolean isOpenWithoutTls() {
        return !(insecure() ? binds() : plainBinds).stream().allMatch(HostPort::isLoopback);
    }
}
