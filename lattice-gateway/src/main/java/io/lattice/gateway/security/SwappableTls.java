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
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// Key and trust managers whose contents can be replaced while in use, for a TLS context that can't be. Every handshake
/// uses what was set last; what is established stays. Thread-safe.
public final class SwappableTls implements TlsReloader.Use {
    private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    private final AdvancedTlsX509TrustManager trust;
    private final SslProvider provider;
    private volatile PeerCheck peers = PeerCheck.NONE;

    /// Begins with some material. Without a CA everybody is trusted, whatever is set later.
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
            throw new IOException("the CA can't be used", e);
        }
        peers = material.peers();
        keys.updateIdentityCredentials(
                material.chain().toArray(X509Certificate[]::new), material.key());
    }

    /// Asks what was set last.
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
        }
    }

    /// Answers with the current key and chain; to a handshake that began before a swap, with those from before.
    public X509ExtendedKeyManager keyManager() {
        return keys;
    }

    /// Returns the TLS library that can sign with the first key. A context of it has to pass
    /// [SignatureSchemes#acceptAll].
    public SslProvider provider() {
        return provider;
    }

    /// Checks against the current CA, and that a server has the name that it was called by.
    public X509ExtendedTrustManager trustManager() {
        return trust;
    }
}
