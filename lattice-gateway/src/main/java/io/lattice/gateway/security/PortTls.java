package io.lattice.gateway.security;

import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManager;

/// The TLS of a port. Each new connection gets the context that was set last; a swap touches none that is established. A
/// certificate that is presented must chain up to the CA and be valid, or the handshake fails. Thread-safe.
///
/// A context isn't changed but made anew: the tickets that it has given out let in whoever once showed a certificate that was
/// good, without another look at it, and it goes on naming the authorities of its first day to clients that choose their
/// certificate by them.
public final class PortTls implements TlsReloader.Use {
    private final ClientAuth certificates;
    private final boolean needsCertificate;
    private final List<String> versions;
    private final List<String> cipherSuites;
    private final List<String> protocols;
    private volatile SslContext context;

    private PortTls(
            TlsMaterial material,
            ClientAuth certificates,
            boolean needsCertificate,
            List<String> versions,
            List<String> cipherSuites,
            List<String> protocols)
            throws IOException {
        this.certificates = certificates;
        this.needsCertificate = needsCertificate;
        this.versions = List.copyOf(versions);
        this.cipherSuites = List.copyOf(cipherSuites);
        this.protocols = List.copyOf(protocols);
        this.context = build(material);
    }

    /// Whether clients show who they are.
    public enum Certificates {
        /// Calls are refused without one. The connection isn't, since health is answered without one.
        NEEDED,
        /// Who has one may show it.
        TAKEN,
        /// Nobody is asked.
        NONE
    }

    /// The client port's.
    ///
    /// @param versions TLS versions that are spoken, as JCA names them
    /// @param cipherSuites of TLS 1.2, by their registered names; empty: all that are sound
    /// @throws IOException if the TLS library refuses the material
    public static PortTls forClients(
            TlsMaterial material,
            Certificates certificates,
            List<String> versions,
            List<String> cipherSuites)
            throws IOException {
        return new PortTls(
                material,
                certificates == Certificates.NONE ? ClientAuth.NONE : ClientAuth.OPTIONAL,
                certificates == Certificates.NEEDED,
                versions,
                cipherSuites,
                // The server's order decides, and is etcd's.
                List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1));
    }

    /// The Raft port's. Nobody comes in without a certificate.
    ///
    /// @throws IOException if the TLS library refuses the material
    public static PortTls forNodes(TlsMaterial material) throws IOException {
        return new PortTls(
                material,
                ClientAuth.REQUIRE,
                true,
                List.of("TLSv1.2", "TLSv1.3"),
                List.of(),
                List.of(ApplicationProtocolNames.HTTP_2));
    }

    @Override
    public void swap(TlsMaterial material) throws IOException {
        context = build(material);
    }

    /// Whether calls are refused without a certificate.
    public boolean needsCertificate() {
        return needsCertificate;
    }

    /// For a new connection.
    public SslContext context() {
        return context;
    }

    private boolean isSpoken(String cipherSuite) {
        return cipherSuites.isEmpty()
                || cipherSuites.contains(cipherSuite)
                || !CipherSuites.SOUND.contains(cipherSuite);
    }

    /// Trusts the CA, and then looks at the certificate itself.
    private static TrustManager checked(TlsMaterial material) throws IOException {
        try {
            AdvancedTlsX509TrustManager manager =
                    AdvancedTlsX509TrustManager.newBuilder()
                            .setVerification(Verification.CERTIFICATE_ONLY_VERIFICATION)
                            .setSslSocketAndEnginePeerVerifier(material.peers())
                            .build();
            manager.updateTrustCredentials(material.ca().toArray(X509Certificate[]::new));
            return manager;
        } catch (GeneralSecurityException e) {
            throw new IOException("the CA can't be used", e);
        }
    }

    private SslContext build(TlsMaterial material) throws IOException {
        if (!material.fitsPort()) {
            throw new IOException("found a certificate with " + material.keyForPort());
        }
        SslContextBuilder builder =
                SslContextBuilder.forServer(
                        material.key(), material.chain().toArray(X509Certificate[]::new));
        if (material.ca().isEmpty()) {
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        } else if (material.peers().isNeeded()) {
            builder.trustManager(checked(material));
        } else {
            builder.trustManager(material.ca().toArray(X509Certificate[]::new));
        }
        builder.sslProvider(SignatureSchemes.provider(material))
                .keyStoreType(TlsMaterial.STORE)
                .ciphers(
                        Http2SecurityUtil.CIPHERS.stream().filter(this::isSpoken).toList(),
                        SupportedCipherSuiteFilter.INSTANCE)
                .clientAuth(certificates)
                .protocols(versions)
                .applicationProtocolConfig(
                        new ApplicationProtocolConfig(
                                Protocol.ALPN,
                                SelectorFailureBehavior.NO_ADVERTISE,
                                SelectedListenerFailureBehavior.ACCEPT,
                                protocols));
        return SignatureSchemes.acceptAll(builder.build());
    }
}
