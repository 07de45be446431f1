package io.lattice.server.vitals;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.lattice.gateway.admission.TenantAdmission;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Remembers when the certificates expire of the clients that are connected, or that were within the
/// last hour. A certificate is forgotten sooner if it has no connection and was not seen after its
/// successor. Beyond 1,000 certificates, those that expire last are dropped.
///
/// It runs after [TenantAdmission], on the event loops. Thread-safe.
final class ClientCertificates extends ServerTransportFilter {
    private static final int CERTIFICATES_MAX = 1_000;
    private static final long KEPT_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final Attributes.Key<Use> USE = Attributes.Key.create("lattice-certificate-use");

    private final LongSupplier nanos;

    /// Guarded by this, as are the uses.
    private final NavigableMap<Seen, Use> uses =
            new TreeMap<>(
                    Comparator.comparingLong(Seen::second)
                            .thenComparing(Seen::name)
                            .thenComparing(Seen::tenant));

    /// A client's certificate.
    ///
    /// @param tenant the tenant that it selects by itself, or empty
    /// @param second when the first certificate of its chain expires
    record Seen(String tenant, String name, long second) {}

    /// The connections that were made with one certificate.
    static final class Use {
        private int open;
        private long openedNanos;
        private long closedNanos;
    }

    ClientCertificates(LongSupplier nanos) {
        this.nanos = nanos;
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        List<X509Certificate> chain = chain(transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
        if (chain.isEmpty()) {
            return transport;
        }
        Seen seen =
                new Seen(
                        Objects.requireNonNullElse(transport.get(TenantAdmission.OWN_TENANT), ""),
                        CertificateDates.name(chain.getFirst()),
                        chain.stream().mapToLong(CertificateDates::end).min().orElseThrow());
        return transport.toBuilder().set(USE, open(seen)).build();
    }

    private static List<X509Certificate> chain(@Nullable SSLSession session) {
        try {
            return session == null
                    ? List.of()
                    : Stream.of(session.getPeerCertificates())
                            .map(X509Certificate.class::cast)
                            .toList();
        } catch (SSLPeerUnverifiedException none) {
            return List.of();
        }
    }

    @Override
    public void transportTerminated(@Nullable Attributes transport) {
        Use use = transport == null ? null : transport.get(USE);
        if (use != null) {
            close(use);
        }
    }

    synchronized Use open(Seen seen) {
        Use use = uses.computeIfAbsent(seen, _ -> new Use());
        use.open++;
        use.openedNanos = nanos.getAsLong();
        if (uses.size() > CERTIFICATES_MAX) {
            uses.pollLastEntry();
        }
        return use;
    }

    synchronized void close(Use use) {
        use.open--;
        use.closedNanos = nanos.getAsLong();
    }

    /// Drops the certificates that no longer count.
    synchronized void prune() {
        long now = nanos.getAsLong();
        Map<List<String>, Use> successors = new HashMap<>();
        for (Seen seen : List.copyOf(uses.descendingKeySet())) {
            Use use = Objects.requireNonNull(uses.get(seen));
            Use successor = successors.putIfAbsent(List.of(seen.tenant(), seen.name()), use);
            boolean replaced = successor != null && successor.openedNanos - use.openedNanos > 0;
            if (use.open == 0 && (replaced || now - use.closedNanos > KEPT_NANOS)) {
                uses.remove(seen);
            }
        }
    }

    /// Returns the certificates in the order in which they expire.
    synchronized List<Seen> all() {
        prune();
        return List.copyOf(uses.keySet());
    }
}
