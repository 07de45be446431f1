package io.lattice.cli.client;

import io.lattice.gateway.security.CommandTls;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The endpoints and client credentials for connecting to a cluster.
///
/// @param name the cluster's name in messages
/// @param endpoints `http` or `https` URLs with a port; at least one
/// @param ca the CA file for verifying https endpoints; null for the system's trust store
/// @param certificate the client certificate; it and `key` are both null if there is none
/// @param login null if the client does not authenticate as a user
/// @param tenant the tenant to name in each call; null to let the cluster choose
public record ClusterAddress(
        String name,
        List<URI> endpoints,
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable Login login,
        @Nullable String tenant,
        Transport transport,
        ClusterPin pin) {
    /// How a client authenticates as an etcd user.
    public sealed interface Login {
        /// A user's name and password.
        record Password(String user, String password) implements Login {}

        /// A token that the client has already.
        record Token(String text) implements Login {}
    }

    /// Returns the same address with another tenant to name in each call.
    public ClusterAddress withTenant(@Nullable String named) {
        return new ClusterAddress(
                name, endpoints, ca, certificate, key, login, named, transport, pin);
    }

    /// Returns the address of one node, with the same credentials.
    public ClusterAddress only(URI endpoint) {
        return new ClusterAddress(
                endpoint.getAuthority(),
                List.of(endpoint),
                ca,
                certificate,
                key,
                login,
                tenant,
                transport,
                pin);
    }

    /// Returns the same address for a client that may reach another cluster than the others.
    public ClusterAddress unpinned() {
        return new ClusterAddress(
                name, endpoints, ca, certificate, key, login, tenant, transport, new ClusterPin());
    }

    List<Endpoint> connect() throws IOException {
        boolean secure = endpoints.stream().anyMatch(url -> "https".equals(url.getScheme()));
        SslContext tls = secure ? tls() : null;
        return endpoints.stream()
                .map(url -> new Endpoint(url, transport.open(url, tls), this))
                .toList();
    }

    private SslContext tls() throws IOException {
        try {
            return CommandTls.context(ca, certificate, key, transport.verifies());
        } catch (IllegalArgumentException | IOException e) {
            throw new IOException(
                    name + ": cannot load the TLS certificates: " + e.getMessage(), e);
        }
    }
}
