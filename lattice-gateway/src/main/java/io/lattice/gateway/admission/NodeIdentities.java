package io.lattice.gateway.admission;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.function.Supplier;

/// Tells the certificates of nodes from those of tenants, where one CA has issued both.
///
/// A certificate is not a node's if it has an identity that a tenant lists or that is revoked. The
/// identities of this node's certificate, and of those that other nodes have presented at their
/// addresses, do not count. A listed name such as `localhost` therefore splits no cluster.
/// Thread-safe.
public final class NodeIdentities {
    /// The limit of each cache. A forgotten node is learned again at the next connection to it.
    private static final int CACHED_MAX = 10_000;

    private final Supplier<Tenants> tenants;
    private final Cache<String, Boolean> ofNodes =
            CacheBuilder.newBuilder().maximumSize(CACHED_MAX).build();
    private final Cache<X509Certificate, Set<String>> parsed =
            CacheBuilder.newBuilder().weakKeys().maximumSize(CACHED_MAX).build();

    public NodeIdentities(Supplier<Tenants> tenants) {
        this.tenants = tenants;
    }

    /// Records a certificate that is known to be a node's.
    public void add(X509Certificate certificate) {
        ClientIdentities.of(certificate).forEach(identity -> ofNodes.put(identity, true));
    }

    /// Returns whether a node's certificate is known to have an identity.
    public boolean contains(String identity) {
        return ofNodes.getIfPresent(identity) != null;
    }

    /// Returns whether a certificate belongs or has belonged to a tenant.
    public boolean isOfTenant(X509Certificate certificate) {
        Tenants now = tenants.get();
        return parsed.asMap().computeIfAbsent(certificate, ClientIdentities::of).stream()
                .anyMatch(identity ->
                        (!now.listing(identity).isEmpty()
                                        || now.access().revoked().contains(identity))
                                && !contains(identity));
    }
}
