package io.lattice.server.vitals;

import com.google.common.base.Ascii;
import io.grpc.ServerTransportFilter;
import io.lattice.gateway.admission.ClientIdentities;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.proto.inspect.ExpiringCertificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Knows when the certificates expire on which a node depends: its own, those of the CAs that it
/// trusts, and those of its clients. Thread-safe.
public final class CertificateDates {
    private static final int LISTED_MAX = 20;
    private static final int NAME_CHARS_MAX = 128;

    private final Supplier<List<TlsMaterial>> materials;
    private final ClientCertificates clients = new ClientCertificates(System::nanoTime);

    /// Creates the dates of a node.
    ///
    /// @param materials supplies what its ports use now
    public CertificateDates(Supplier<List<TlsMaterial>> materials) {
        this.materials = materials;
    }

    /// Returns the filter that has to see the clients' connections.
    public ServerTransportFilter filter() {
        return clients;
    }

    /// Forgets the clients that have been away for long. Must be called periodically.
    public void poll() {
        clients.prune();
    }

    /// Returns the certificates that expire before a time, as far as a viewer may see them.
    public List<ExpiringCertificate> before(Instant limit, Viewer viewer) {
        Stream<ExpiringCertificate> ofClients =
                clients.all().stream()
                        .filter(seen -> viewer.sees(seen.tenant()))
                        .limit(LISTED_MAX)
                        .map(seen ->
                                of(
                                        ExpiringCertificate.Kind.CLIENT,
                                        viewer.seesClientsOf(seen.tenant()) ? seen.name() : "",
                                        seen.second()));
        return Stream.concat(own(), ofClients)
                .filter(certificate -> certificate.getSecond() < limit.getEpochSecond())
                .distinct()
                .toList();
    }

    /// Returns when the first certificate of each kind expires, in seconds since 1970.
    public Map<ExpiringCertificate.Kind, Long> earliest() {
        Map<ExpiringCertificate.Kind, Long> earliest =
                new EnumMap<>(ExpiringCertificate.Kind.class);
        own().forEach(certificate ->
                earliest.merge(certificate.getKind(), certificate.getSecond(), Math::min));
        clients.all().stream()
                .findFirst()
                .ifPresent(seen -> earliest.put(ExpiringCertificate.Kind.CLIENT, seen.second()));
        return earliest;
    }

    private Stream<ExpiringCertificate> own() {
        return materials.get().stream()
                .flatMap(material ->
                        Stream.concat(
                                Stream.of(
                                        of(
                                                ExpiringCertificate.Kind.NODE,
                                                material.chain().getFirst())),
                                Stream.concat(
                                                material.chain().stream().skip(1),
                                                authorities(material))
                                        .map(ca -> of(ExpiringCertificate.Kind.CA, ca))));
    }

    /// Leaves out a CA that was renewed with the same key, and one that has expired beside valid ones
    /// and has not issued the node's own certificate.
    private static Stream<X509Certificate> authorities(TlsMaterial material) {
        long now = Instant.now().getEpochSecond();
        boolean anyValid = material.ca().stream().anyMatch(ca -> end(ca) > now);
        return material.ca().stream()
                .collect(
                        Collectors.toMap(
                                X509Certificate::getPublicKey,
                                ca -> ca,
                                BinaryOperator.maxBy(
                                        Comparator.comparingLong(CertificateDates::end))))
                .values()
                .stream()
                .filter(ca ->
                        !anyValid
                                || end(ca) > now
                                || ca.getSubjectX500Principal()
                                        .equals(
                                                material.chain()
                                                        .getLast()
                                                        .getIssuerX500Principal()));
    }

    private static ExpiringCertificate of(
            ExpiringCertificate.Kind kind, X509Certificate certificate) {
        return of(kind, name(certificate), end(certificate));
    }

    private static ExpiringCertificate of(ExpiringCertificate.Kind kind, String name, long second) {
        return ExpiringCertificate.newBuilder()
                .setKind(kind)
                .setName(name)
                .setSecond(second)
                .build();
    }

    /// Returns the subject, or the alternative names of a certificate that has none.
    static String name(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        return Ascii.truncate(
                subject.isEmpty()
                        ? String.join(",", new TreeSet<>(ClientIdentities.of(certificate)))
                        : subject,
                NAME_CHARS_MAX,
                "...");
    }

    static long end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant().getEpochSecond();
    }
}
