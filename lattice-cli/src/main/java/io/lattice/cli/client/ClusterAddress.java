package io.lattice.cli.client;

import io.grpc.ManagedChannel;
import io.lattice.cp.client.Channels;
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
/// @param login the user name and password; null if the client does not authenticate as a user
/// @param tenant the tenant to name in each call; null to let the cluster choose
public record ClusterAddress(
        String name,
        List<URI> endpoints,
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable Login login,
        @Nullable String tenant) {
    /// The name and password of an etcd user.
    public record Login(String user, String password) {}

    /// Returns the same address with another tenant to name in each call.
    public ClusterAddress withTenant(@Nullable String named) {
        return new ClusterAddress(name, endpoints, ca, certificate, key, login, named);
    }

    /// Returns the address of one node, with the same credentials.
    public ClusterAddress only(URI endpoint) {
        return new ClusterAddress(
                endpoint.getAuthority(), List.of(endpoint), ca, certificate, key, login, tenant);
    }

    List<ManagedChannel> connect() throws IOException {
        boolean secure = endpoints.stream().anyMatch(url -> "https".equals(url.getScheme()));
        return Channels.to(endpoints, secure ? tls() : null, Integer.MAX_VALUE);
    }

    private SslContext tls() throws IOException {
        try {
            return CommandTls.context(ca, certificate, key);
        } catch (IllegalArgumentException | IOException e) {
            throw new IOException(name + ": the certificates can't be used: " + e.getMessage(), e);
        }
    }
}
