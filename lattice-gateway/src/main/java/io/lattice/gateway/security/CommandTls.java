package io.lattice.gateway.security;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Builds the TLS context with which a command calls a cluster. It reads the files as a node does.
/// Netty's own reader would set up Bouncy Castle, which takes longer than most commands.
public final class CommandTls {
    private CommandTls() {}

    /// Reads the files and returns the context.
    ///
    /// @param ca the trusted CA certificates; null for the system's trust store
    /// @param certificate the client certificate; it and `key` are both null if there is none
    /// @param verifies whether the server's certificate is checked
    /// @throws IOException if a file cannot be used; the message names the file and the cause
    public static SslContext context(
            @Nullable Path ca, @Nullable Path certificate, @Nullable Path key, boolean verifies)
            throws IOException {
        // The JDK's TLS provider accepts every key type, for both client and server.
        SslContextBuilder builder =
                GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                        .keyStoreType(TlsMaterial.STORE);
        if (!verifies) {
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        } else if (ca != null) {
            builder.trustManager(TlsMaterial.authorities(ca));
        }
        if (certificate != null && key != null) {
            TlsMaterial own = TlsMaterial.ofCommand(certificate, key);
            builder.keyManager(own.key(), own.chain());
        }
        return builder.build();
    }
}
