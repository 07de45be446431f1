package io.lattice.gateway.security;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The paths of the PEM files that an endpoint needs for TLS. There is no partial configuration: an
/// endpoint either has a [TlsFiles] or uses plaintext.
///
/// @param chain the node's certificate, leaf first, followed by its intermediates
/// @param key the leaf's private key, unencrypted PKCS#8
/// @param ca the certificates that a peer's certificate must chain up to; null if any certificate
///     is accepted or none is requested
/// @param peers further requirements for a peer's certificate
public record TlsFiles(Path chain, Path key, @Nullable Path ca, PeerRules peers) {
    public TlsFiles {
        Objects.requireNonNull(chain, "chain");
        Objects.requireNonNull(key, "key");
    }

    /// Creates a configuration that accepts any peer certificate signed by the CA.
    public TlsFiles(Path chain, Path key, @Nullable Path ca) {
        this(chain, key, ca, PeerRules.NONE);
    }

    /// Returns the same files with different peer rules.
    public TlsFiles towards(PeerRules others) {
        return new TlsFiles(chain, key, ca, others);
    }
}
