package io.lattice.server.migrate;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.lattice.cp.client.Channels;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Where a cluster is, and who its client is.
///
/// @param name for messages
/// @param endpoints `http` or `https` URLs with a port, at least one
/// @param ca whom https endpoints are trusted by; null: the system's
/// @param certificate of the client, with its key; both null if it has none
/// @param login null if the client has no user
public record ClusterAddress(
        String name,
        List<URI> endpoints,
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable Login login) {
    /// A user and its password.
    public record Login(String user, String password) {}

    List<ManagedChannel> connect() throws IOException {
        boolean secure = endpoints.stream().anyMatch(url -> "https".equals(url.getScheme()));
        return Channels.to(endpoints, secure ? tls() : null, Integer.MAX_VALUE);
    }

    private SslContext tls() throws IOException {
        try {
            // The JDK's library takes every kind of key, on both sides.
            SslContextBuilder builder =
                    GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
            if (ca != null) {
                builder.trustManager(ca.toFile());
            }
            if (certificate != null && key != null) {
                builder.keyManager(certificate.toFile(), key.toFile());
            }
            return builder.build();
        } catch (IllegalArgumentException | SSLException e) {
            throw new IOException(name + ": the certificates can't be used: " + e.getMessage(), e);
        }
    }
}
