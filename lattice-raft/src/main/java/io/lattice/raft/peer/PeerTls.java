package io.lattice.raft.peer;

import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// The settings for mutual TLS between the nodes. The certificates behind all components may be
/// reloaded at any time.
///
/// @param outgoing the context for connections to other nodes
/// @param keyManager the key manager that `outgoing` uses
/// @param trustManager the trust manager that `outgoing` uses
/// @param serversOnly whether a caller needs a server certificate, because client certificates may
///     come from the same CA
/// @param port supplies the context for each incoming connection; null if this node's own Raft port
///     uses plain text
/// @param schemes decides which other nodes are dialled with TLS
/// @param callers decides which certificates are those of nodes
/// @param addresses decides from which addresses a certificate may be used
public record PeerTls(
        SslContext outgoing,
        KeyManager keyManager,
        TrustManager trustManager,
        boolean serversOnly,
        @Nullable Supplier<SslContext> port,
        PeerSchemes schemes,
        Callers callers,
        Addresses addresses) {
    /// Decides which certificates may use the Raft port. It must not block.
    @FunctionalInterface
    public interface Callers {
        Callers ANY = (_, _) -> null;

        /// Returns why a certificate may not call a method, or null if it may.
        @Nullable String refusal(X509Certificate certificate, String method);
    }

    /// Compares a caller's address with the names in its certificate. It must not block.
    public interface Addresses {
        /// Tells whether a certificate may be used from an address. The result never fails, and takes
        /// a limited time.
        CompletableFuture<Boolean> matches(X509Certificate certificate, InetAddress address);

        /// Returns whether a certificate may call a method from any address.
        ///
        /// @param method empty to ask about all methods
        boolean isExempt(X509Certificate certificate, String method);
    }

    /// Returns a copy whose port refuses the certificates of clients, and knows those of nodes.
    public PeerTls refusing(Callers check, Addresses addressCheck) {
        return new PeerTls(
                outgoing,
                keyManager,
                trustManager,
                serversOnly,
                port,
                schemes,
                check,
                addressCheck);
    }

    /// Returns a copy with the same certificates that dials every address with TLS.
    public PeerTls withAllPeers() {
        return new PeerTls(
                outgoing,
                keyManager,
                trustManager,
                serversOnly,
                port,
                PeerSchemes.alwaysTls(),
                callers,
                addresses);
    }

    /// Returns the context for dialling an address, or null if that is dialled in plain text.
    public @Nullable SslContext towards(String address) {
        return schemes.usesTls(address) ? outgoing : null;
    }
}
