package io.lattice.gateway.security;

import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import io.lattice.raft.files.TextFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLEngine;

/// Checks a peer's certificate against [PeerRules] (allowed common names, allowed hosts and
/// revocation lists) after its signature has been verified. The rules behave like etcd's options: a
/// certificate is revoked if any list contains its serial number.
public final class PeerCheck implements SslSocketAndEnginePeerVerifier {
    /// Accepts every certificate.
    static final PeerCheck NONE = new PeerCheck(PeerRules.NONE, Set.of());

    private static final int SEQUENCE = 0x30;

    private final PeerRules rules;
    private final Set<BigInteger> revoked;

    private PeerCheck(PeerRules rules, Set<BigInteger> revoked) {
        this.rules = rules;
        this.revoked = revoked;
    }

    /// Creates the check, and reads the revocation lists that the rules refer to.
    ///
    /// @throws IOException if the lists of revoked certificates can't be read
    static PeerCheck load(PeerRules rules) throws IOException {
        Path file = rules.revoked();
        if (file == null) {
            return rules.commonNames().isEmpty() && rules.hosts().isEmpty()
                    ? NONE
                    : new PeerCheck(rules, Set.of());
        }
        Set<BigInteger> serials = new HashSet<>();
        for (CRL list : lists(file)) {
            Set<? extends X509CRLEntry> entries = ((X509CRL) list).getRevokedCertificates();
            if (entries != null) {
                entries.forEach(entry -> serials.add(entry.getSerialNumber()));
            }
        }
        return new PeerCheck(rules, serials);
    }

    private static Collection<? extends CRL> lists(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        boolean binary = content.length > 0 && content[0] == SEQUENCE;
        if (!binary) {
            content =
                    TextFiles.read(file, StandardCharsets.ISO_8859_1)
                            .getBytes(StandardCharsets.ISO_8859_1);
        }
        try {
            Collection<? extends CRL> lists =
                    CertificateFactory.getInstance("X.509")
                            .generateCRLs(new ByteArrayInputStream(content));
            if (lists.isEmpty()) {
                throw new IOException("the file contains no revocation list");
            }
            return lists;
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Returns whether there is anything to check.
    boolean isNeeded() {
        return this != NONE;
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    private void check(X509Certificate[] chain) throws CertificateException {
        for (X509Certificate certificate : chain) {
            if (revoked.contains(certificate.getSerialNumber())) {
                throw new CertificateException(
                        "the certificate with serial number "
                                + certificate.getSerialNumber().toString(16)
                                + " is revoked");
            }
        }
        X509Certificate leaf = chain[0];
        List<String> names = SubjectNames.common(leaf);
        if (!rules.commonNames().isEmpty()
                && (names.isEmpty() || !rules.commonNames().contains(names.getLast()))) {
            throw new CertificateException(
                    "the certificate of %s does not have one of the allowed common names %s"
                            .formatted(leaf.getSubjectX500Principal(), rules.commonNames()));
        }
        if (!rules.hosts().isEmpty()
                && rules.hosts().stream().noneMatch(host -> isGoodFor(leaf, host))) {
            throw new CertificateException(
                    "the certificate of %s is not valid for any of the allowed hosts %s (set by cluster.peer_hosts for nodes, and by client_hosts for clients)"
                            .formatted(leaf.getSubjectX500Principal(), rules.hosts()));
        }
    }

    /// Returns whether a certificate is valid for a host name or an IP address.
    public static boolean isGoodFor(X509Certificate certificate, String host) {
        return SubjectNames.alternative(certificate, SubjectNames.DNS_NAME).stream()
                        .anyMatch(name -> matches(name, host))
                || SubjectNames.alternative(certificate, SubjectNames.IP_ADDRESS).stream()
                        .anyMatch(address -> isSameAddress(address, host));
    }

    /// Returns whether an address is among the IP addresses that a certificate is valid for.
    static boolean namesAddress(X509Certificate certificate, InetAddress address) {
        return SubjectNames.alternative(certificate, SubjectNames.IP_ADDRESS).stream()
                .anyMatch(named -> isSameAddress(named, address.getHostAddress()));
    }

    /// Returns whether a host matches a pattern, whose first label may be `*`.
    private static boolean matches(String pattern, String host) {
        return pattern.equalsIgnoreCase(host)
                || (pattern.startsWith("*.")
                        && host.indexOf('.') > 0
                        && pattern.substring(1)
                                .equalsIgnoreCase(host.substring(host.indexOf('.'))));
    }

    private static boolean isSameAddress(String named, String host) {
        try {
            return Objects.equals(InetAddress.ofLiteral(named), InetAddress.ofLiteral(host));
        } catch (IllegalArgumentException _) {
            // The host is a name.
            return false;
        }
    }
}
