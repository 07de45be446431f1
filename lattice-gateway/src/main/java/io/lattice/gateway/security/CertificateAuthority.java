package io.lattice.gateway.security;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/// A CA that issues the certificates of nodes and clients. Each certificate gets a new P-256 key,
/// and expires no later than the CA's own. Immutable.
public final class CertificateAuthority {
    /// How long the certificate of a node or a client is valid, unless the operator chooses a time.
    public static final int DEFAULT_DAYS = 365;

    private static final Duration CA_LIFE = Duration.ofDays(3650);

    /// Certificates are backdated by this much, to allow for clocks that run behind.
    private static final Duration SKEW = Duration.ofHours(1);

    private static final int SERIAL_BITS = 159;

    /// RFC 5280's limit.
    private static final int COMMON_NAME_CHARS_MAX = 64;

    private final IssuedCertificate own;
    private final Instant now;

    private CertificateAuthority(IssuedCertificate own, Instant now) {
        this.own = own;
        this.now = now;
    }

    /// Creates a CA that is valid for ten years.
    ///
    /// @param now the current time; all certificates are valid from one hour earlier
    public static CertificateAuthority create(String commonName, Instant now) throws IOException {
        List<Extension> extensions = constraints(true, KeyUsage.keyCertSign | KeyUsage.cRLSign);
        return new CertificateAuthority(
                sign(null, subject(commonName), extensions, now, now.plus(CA_LIFE)), now);
    }

    /// Reads a CA, which another program may have created. If the file has several certificates,
    /// the first one is the CA's.
    ///
    /// @throws IOException if the files are unusable, do not match, have expired or are not a CA's
    public static CertificateAuthority load(Path certificateFile, Path keyFile, Instant now)
            throws IOException {
        TlsMaterial material = TlsMaterial.load(new TlsFiles(certificateFile, keyFile, null));
        X509Certificate certificate = material.chain().getFirst();
        if (certificate.getBasicConstraints() < 0) {
            throw new IOException(
                    certificateFile + " is not the certificate of a CA, so it cannot issue others");
        }
        return new CertificateAuthority(new IssuedCertificate(certificate, material.key()), now);
    }

    /// Creates a self-signed certificate for a node. A client can use the certificate itself as its
    /// CA.
    ///
    /// @param hosts names and addresses to include in addition to those of loopback
    public static IssuedCertificate selfSigned(List<String> hosts, Instant now, Duration life)
            throws IOException {
        List<Extension> extensions =
                constraints(true, KeyUsage.digitalSignature | KeyUsage.keyCertSign);
        extensions.addAll(ofNode(hosts));
        return sign(null, subject("Lattice member"), extensions, now, now.plus(life));
    }

    /// Returns the CA's own certificate and key.
    public IssuedCertificate own() {
        return own;
    }

    /// Issues a node's certificate. It is valid for both server and client authentication, because
    /// the nodes connect to each other.
    ///
    /// @param hosts names and addresses to include in addition to `localhost`, `127.0.0.1` and `::1`
    public IssuedCertificate issueNode(String commonName, List<String> hosts, Duration life)
            throws IOException {
        return issue(subject(commonName), ofNode(hosts), life);
    }

    /// Issues a certificate that is valid only for client authentication, so that its holder cannot
    /// pose as a node.
    public IssuedCertificate issueClient(String commonName, Duration life) throws IOException {
        return issue(subject(commonName), List.of(usages(KeyPurposeId.id_kp_clientAuth)), life);
    }

    /// Issues a certificate with the names and usages of the one in a file. That one may have
    /// expired, or come from another CA.
    public IssuedCertificate renew(Path certificateFile, Duration life) throws IOException {
        X509CertificateHolder former = holder(TlsMaterial.authorities(certificateFile).getFirst());
        List<Extension> kept =
                Stream.of(Extension.extendedKeyUsage, Extension.subjectAlternativeName)
                        .flatMap(kind -> Stream.ofNullable(former.getExtension(kind)))
                        .toList();
        return issue(former.getSubject(), kept, life);
    }

    private IssuedCertificate issue(X500Name subject, List<Extension> uses, Duration life)
            throws IOException {
        List<Extension> extensions = constraints(false, KeyUsage.digitalSignature);
        extensions.addAll(uses);
        Instant end =
                Collections.min(
                        List.of(now.plus(life), own.certificate().getNotAfter().toInstant()));
        return sign(own, subject, extensions, now, end);
    }

    /// Signs a certificate for a new key. Without an issuer, the certificate signs itself.
    private static IssuedCertificate sign(
            @Nullable IssuedCertificate issuer,
            X500Name subject,
            List<Extension> extensions,
            Instant now,
            Instant end)
            throws IOException {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair keys = generator.generateKeyPair();
            X509CertificateHolder parent = issuer == null ? null : holder(issuer.certificate());
            X509v3CertificateBuilder builder =
                    new JcaX509v3CertificateBuilder(
                            parent == null ? subject : parent.getSubject(),
                            new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE),
                            Date.from(now.minus(SKEW)),
                            Date.from(end),
                            subject,
                            keys.getPublic());
            for (Extension extension : extensions) {
                builder.addExtension(extension);
            }
            SubjectKeyIdentifier id =
                    new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic());
            builder.addExtension(Extension.subjectKeyIdentifier, false, id);
            // Programs derive a key's identifier in different ways, so the issuer's own is copied.
            SubjectKeyIdentifier issuerId =
                    parent == null
                            ? id
                            : SubjectKeyIdentifier.fromExtensions(parent.getExtensions());
            if (issuerId != null) {
                builder.addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        new AuthorityKeyIdentifier(issuerId.getKeyIdentifier()));
            }
            PrivateKey signing = issuer == null ? keys.getPrivate() : issuer.key();
            X509CertificateHolder signed =
                    builder.build(new JcaContentSignerBuilder(signature(signing)).build(signing));
            return new IssuedCertificate(
                    new JcaX509CertificateConverter().getCertificate(signed), keys.getPrivate());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot sign a certificate: " + e.getMessage(), e);
        }
    }

    private static String signature(PrivateKey key) throws IOException {
        return switch (key.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            case "EdDSA" -> "Ed25519";
            default ->
                    throw new IOException(
                            "cannot sign with a key of algorithm %s: expected RSA, ECDSA or Ed25519"
                                    .formatted(key.getAlgorithm()));
        };
    }

    private static X509CertificateHolder holder(X509Certificate certificate) throws IOException {
        try {
            return new JcaX509CertificateHolder(certificate);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot read a certificate: " + e.getMessage(), e);
        }
    }

    private static List<Extension> constraints(boolean isCa, int keyUsage) throws IOException {
        return new ArrayList<>(
                List.of(
                        Extension.create(
                                Extension.basicConstraints, true, new BasicConstraints(isCa)),
                        Extension.create(Extension.keyUsage, true, new KeyUsage(keyUsage))));
    }

    private static List<Extension> ofNode(List<String> hosts) throws IOException {
        GeneralName[] names =
                Stream.concat(Stream.of("localhost", "127.0.0.1", "::1"), hosts.stream())
                        .distinct()
                        .map(host ->
                                new GeneralName(
                                        InetAddresses.isInetAddress(host)
                                                ? GeneralName.iPAddress
                                                : GeneralName.dNSName,
                                        host))
                        .toArray(GeneralName[]::new);
        return List.of(
                usages(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth),
                Extension.create(Extension.subjectAlternativeName, false, new GeneralNames(names)));
    }

    private static Extension usages(KeyPurposeId... purposes) throws IOException {
        return Extension.create(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
    }

    /// Only a host's name can be too long. The alternative names have all of it.
    private static X500Name subject(String commonName) {
        return new X500NameBuilder(BCStyle.INSTANCE)
                .addRDN(BCStyle.O, "Lattice")
                .addRDN(
                        BCStyle.CN,
                        commonName.substring(
                                0, Math.min(commonName.length(), COMMON_NAME_CHARS_MAX)))
                .build();
    }
}
