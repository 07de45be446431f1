package io.lattice.gateway.security;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a node does with its own certificate, and so what the other side of a connection requires of it.
///
/// @param serves whether it is presented on a port
/// @param dials whether it is presented to servers
/// @param toPeers whether the other side is a node, which presumably has the same CA and rules as this one
/// @param host the host that the other side dials; null if it is not known
public record CertificateUse(
        TlsFiles files, boolean serves, boolean dials, boolean toPeers, @Nullable String host) {
    /// Returns the use on a port whose clients have CAs and host names that the node does not know.
    public static CertificateUse ofServer(TlsFiles files) {
        return new CertificateUse(files, true, false, false, null);
    }

    /// Returns the reasons for which the other side will refuse the certificate. The same defect of two
    /// certificates in one file has the same text.
    public List<String> defects(TlsMaterial material) throws IOException {
        List<String> defects = new ArrayList<>(missingUsages(material));
        X509Certificate leaf = material.chain().getFirst();
        if (host != null && !isValidFor(leaf, host)) {
            defects.add(
                    "the certificate in \"%s\" is not valid for %s, at which the other nodes reach this one. Reissue it with that subject alternative name."
                            .formatted(files.chain(), host));
        }
        if (toPeers && !isTrusted(material)) {
            defects.add(
                    "the certificate in \"%s\" is not issued by a CA in \"%s\". Reissue it, or first add its CA to that file on all nodes."
                            .formatted(files.chain(), files.ca()));
        }
        if (toPeers && !hasRequiredNames(material)) {
            defects.add(
                    "the certificate in \"%s\" lacks the names that cluster.peer_common_names or cluster.peer_hosts requires. Reissue it with those names."
                            .formatted(files.chain()));
        }
        return defects;
    }

    /// Returns those defects that do not depend on the configuration of the other side.
    public List<String> missingUsages(TlsMaterial material) throws IOException {
        List<String> defects = new ArrayList<>();
        if (serves && !material.isForServers()) {
            defects.add(
                    "the certificate in \"%s\" lacks the extended key usage serverAuth, so nobody can connect to this node. Reissue it with serverAuth."
                            .formatted(files.chain()));
        }
        if (dials && !material.isForClients()) {
            defects.add(
                    "the certificate in \"%s\" lacks the extended key usage clientAuth, so this node cannot connect to other nodes. Reissue it with clientAuth."
                            .formatted(files.chain()));
        }
        return defects;
    }

    /// Like Java's TLS library, it accepts the common name of a certificate without DNS names.
    private static boolean isValidFor(X509Certificate leaf, String host) {
        return PeerCheck.isGoodFor(leaf, host)
                || (SubjectNames.alternative(leaf, SubjectNames.DNS_NAME).isEmpty()
                        && !InetAddresses.isInetAddress(host)
                        && SubjectNames.common(leaf).stream().anyMatch(host::equalsIgnoreCase));
    }

    /// Leaves out the revocation lists, because a list that revokes this node must still be loaded.
    @SuppressWarnings("NullAway") // the check does not use the socket
    private boolean hasRequiredNames(TlsMaterial material) throws IOException {
        PeerRules rules = files.peers();
        try {
            PeerCheck.load(new PeerRules(rules.commonNames(), rules.hosts(), null))
                    .verifyPeerCertificate(
                            material.chain().toArray(X509Certificate[]::new), "", (Socket) null);
            return true;
        } catch (CertificateException _) {
            return false;
        }
    }

    /// Verifies the signatures as a node's port does. The usages are reported separately.
    private static boolean isTrusted(TlsMaterial material) throws IOException {
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(material.chain().getFirst());
        // An expired certificate has a finding of its own.
        Instant issued =
                material.chain().stream()
                        .map(certificate -> certificate.getNotBefore().toInstant())
                        .max(Instant::compareTo)
                        .orElseThrow();
        try {
            PKIXBuilderParameters search =
                    new PKIXBuilderParameters(
                            material.ca().stream()
                                    .map(ca -> new TrustAnchor(ca, null))
                                    .collect(Collectors.toSet()),
                            target);
            search.setRevocationEnabled(false);
            search.setDate(Date.from(issued));
            search.addCertStore(
                    CertStore.getInstance(
                            "Collection", new CollectionCertStoreParameters(material.chain())));
            var _ = CertPathBuilder.getInstance("PKIX").build(search);
            return true;
        } catch (CertPathBuilderException _) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IOException("this Java runtime cannot verify certificates", e);
        }
    }
}
