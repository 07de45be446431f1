package io.lattice.gateway.security;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Provides a key manager and a trust manager whose certificates can be replaced while in use. This
/// allows certificate rotation where the TLS context itself cannot be replaced. Each handshake uses
/// the latest material, and established connections are not affected. Thread-safe.
public final class SwappableTls implements TlsReloader.Use {
    private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    private final AdvancedTlsX509TrustManager trust;
    private final SslProvider provider;
    private volatile PeerCheck peers = PeerCheck.NONE;
    private volatile Consumer<X509Certificate> observer = _ -> {};

    /// Guarded by this.
    private List<X509Certificate> ownChain = List.of();

    /// Creates the managers with their initial material. If that has no CA, every peer is trusted,
    /// even after a later swap.
    ///
    /// @throws IOException if the platform refuses the material
    public SwappableTls(TlsMaterial material) throws IOException {
        try {
            this.trust =
                    AdvancedTlsX509TrustManager.newBuilder()
                            .setVerification(
                                    material.ca().isEmpty()
                                            ? Verification.INSECURELY_SKIP_ALL_VERIFICATION
                                            : Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION)
                            .setSslSocketAndEnginePeerVerifier(new Peers())
                            .build();
        } catch (GeneralSecurityException e) {
            throw new IOException("this Java runtime has no X.509 trust manager", e);
        }
        this.provider = SignatureSchemes.provider(material);
        swap(material);
    }

    @Override
    public synchronized void swap(TlsMaterial material) throws IOException {
        try {
            trust.updateTrustCredentials(material.ca().toArray(X509Certificate[]::new));
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    "cannot use the CA certificates (the CA file was read, but the Java runtime could not build a trust store from it; check the runtime's security providers and keystore.type in its java.security file, or use a standard Java runtime)",
                    e);
        }
        peers = material.peers();
        keys.updateIdentityCredentials(
                material.chain().toArray(X509Certificate[]::new), material.key());
        ownChain = material.chain();
        observe(observer);
    }

    /// Registers the callback for this side's certificates, and for those of the verified servers that
    /// it connects to.
    public synchronized void observe(Consumer<X509Certificate> callback) {
        observer = callback;
        ownChain.stream().findFirst().ifPresent(callback);
    }

    /// Returns this side's current certificate, or null if it has none.
    public synchronized @Nullable X509Certificate certificate() {
        return ownChain.isEmpty() ? null : ownChain.getFirst();
    }

    /// A peer verifier that delegates to the latest peer rules.
    private final class Peers implements SslSocketAndEnginePeerVerifier {
        @Override
        public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            peers.verifyPeerCertificate(chain, authType, socket);
        }

        @Override
        public void verifyPeerCertificate(
                X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            peers.verifyPeerCertificate(chain, authType, engine);
            if (engine.getUseClientMode()) {
                observer.accept(chain[0]);
            }
        }
    }

    /// Returns the key manager, which supplies the current key and chain. A handshake that began
    /// before a swap still gets the previous ones.
    public X509ExtendedKeyManager keyManager() {
        return keys;
    }

    /// Returns the TLS library that can sign with the initial key. A context built with it must be
    /// passed to [SignatureSchemes#acceptAll].
    public SslProvider provider() {
        return provider;
    }

    /// Returns the trust manager, which verifies peers against the current CA and checks a server's
    /// host name.
    public X509ExtendedTrustManager trustManager() {
        return trust;
    }
}
