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

/// Holds the server-side TLS context of a listening port and supports certificate rotation. Each
/// incoming connection uses the latest context, and established connections are not affected by a
/// swap. A certificate that a client presents must be valid and chain up to the CA, or the
/// handshake fails; if no CA is configured, any certificate is accepted. The port for nodes
/// requires a certificate in the handshake. For the client port, [Certificates] decides.
/// Thread-safe.
///
/// A swap builds a fresh context instead of modifying the existing one, for two reasons. The old
/// context's session tickets would let clients resume without another certificate check. It would
/// also keep advertising its original CAs, which clients use to select their certificate.
public final class PortTls implements TlsReloader.Use {
    private final Certificates certificates;
    private final List<String> protocols;

    // These three fields are guarded by this.
    private List<String> versions;
    private List<String> cipherSuites;
    private TlsMaterial current;

    private volatile SslContext context;

    private PortTls(
            TlsMaterial material,
            Certificates certificates,
            List<String> versions,
            List<String> cipherSuites,
            List<String> protocols)
            throws IOException {
        this.certificates = certificates;
        this.versions = List.copyOf(versions);
        this.cipherSuites = List.copyOf(cipherSuites);
        this.protocols = List.copyOf(protocols);
        this.current = material;
        this.context = build(material);
    }

    /// The policy for client certificates.
    public enum Certificates {
        /// The handshake fails without a certificate, as in etcd.
        STRICT,
        /// Like [#NEEDED], but the version and the metrics need a certificate too.
        EXCEPT_HEALTH,
        /// Calls without a certificate are refused. The connection is still accepted, because the
        /// health endpoints need no certificate.
        NEEDED,
        /// A certificate is requested but optional.
        TAKEN,
        /// No certificate is requested.
        NONE
    }

    /// Creates the TLS of the client port.
    ///
    /// @param versions the JCA names of the enabled TLS versions
    /// @param cipherSuites the registered names of the enabled TLS 1.2 suites; empty enables all
    ///     supported ones
    /// @throws IOException if the TLS library refuses the material
    public static PortTls forClients(
            TlsMaterial material,
            Certificates certificates,
            List<String> versions,
            List<String> cipherSuites)
            throws IOException {
        return new PortTls(
                material,
                certificates,
                versions,
                cipherSuites,
                // The server's order of preference decides. It is the same as etcd's.
                List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1));
    }

    /// Creates the TLS of the Raft port, where the handshake requires a client certificate.
    ///
    /// @throws IOException if the TLS library refuses the material
    public static PortTls forNodes(TlsMaterial material) throws IOException {
        return new PortTls(
                material,
                Certificates.STRICT,
                List.of("TLSv1.2", "TLSv1.3"),
                List.of(),
                // A caller that offers both may be a gRPC client.
                List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1));
    }

    @Override
    public synchronized void swap(TlsMaterial material) throws IOException {
        context = build(material);
        current = material;
    }

    /// Replaces the enabled versions and suites, which are given as in [#forClients].
    ///
    /// @throws IOException if the TLS library refuses them
    public synchronized void restrict(List<String> versions, List<String> cipherSuites)
            throws IOException {
        if (!versions.equals(this.versions) || !cipherSuites.equals(this.cipherSuites)) {
            this.versions = List.copyOf(versions);
            this.cipherSuites = List.copyOf(cipherSuites);
            swap(current);
        }
    }

    /// Returns whether calls without a client certificate are refused.
    public boolean needsCertificate() {
        return certificates == Certificates.NEEDED || protectsPages();
    }

    /// Returns whether the version and the metrics are refused without a client certificate.
    public boolean protectsPages() {
        return certificates == Certificates.STRICT || certificates == Certificates.EXCEPT_HEALTH;
    }

    /// Returns the context to use for an incoming connection.
    public SslContext context() {
        return context;
    }

    private boolean isSpoken(String cipherSuite) {
        return cipherSuites.isEmpty()
                || cipherSuites.contains(cipherSuite)
                || !CipherSuites.SOUND.contains(cipherSuite);
    }

    /// Returns a trust manager that verifies the chain against the CA and then applies the peer
    /// rules.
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
            throw new IOException(
                    "cannot use the CA certificates (the CA file was read, but the Java runtime could not build a trust store from it; check the runtime's security providers and keystore.type in its java.security file, or use a standard Java runtime)",
                    e);
        }
    }

    private SslContext build(TlsMaterial material) throws IOException {
        if (!material.fitsPort()) {
            throw new IOException("the certificate has " + material.keyForPort());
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
                .clientAuth(
                        switch (certificates) {
                            case STRICT -> ClientAuth.REQUIRE;
                            case EXCEPT_HEALTH, NEEDED, TAKEN -> ClientAuth.OPTIONAL;
                            case NONE -> ClientAuth.NONE;
                        })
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
