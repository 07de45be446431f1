package io.lattice.raft.peer;

import io.netty.handler.ssl.SslContext;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Mutual TLS between the nodes. The certificates behind all components may change at any time.
///
/// @param outgoing for connections to other nodes
/// @param keyManager the one that `outgoing` uses
/// @param trustManager the one that `outgoing` uses
/// @param serversOnly whether a caller needs a certificate for servers, because those of clients may come
///     from the same CA
/// @param port for each connection that comes in; null if this node's own port is plain text
/// @param schemes which other nodes are dialled with TLS
public record PeerTls(
        SslContext outgoing,
        KeyManager keyManager,
        TrustManager trustManager,
        boolean serversOnly,
        @Nullable Supplier<SslContext> port,
        PeerSchemes schemes) {
    /// Returns the same certificates for dialling every address with TLS.
    public PeerTls withAllPeers() {
        return new PeerTls(
                outgoing, keyManager, trustManager, serversOnly, port, PeerSchemes.alwaysTls());
    }

    /// Returns the context for dialling an address, or null if that is dialled in plain text.
    public @Nullable SslContext towards(String address) {
        return schemes.usesTls(address) ? outgoing : null;
    }
}
