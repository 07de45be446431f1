package io.lattice.gateway.admission;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.lattice.gateway.security.AddressCheck;
import io.lattice.gateway.security.PeerCheck;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.proto.peer.GroupsGrpc;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Tells the certificates of nodes from those of clients, where one CA has issued both.
///
/// A certificate is a node's if it has exactly the identities of this node's, of one that a node has
/// presented at its address, or of one that a node has introduced there. Any other is refused if a tenant
/// lists one of its identities, or has listed it. In a closed cluster it must also be valid for a node's
/// host, or be an administrator's. Thread-safe.
public final class NodeIdentities implements AddressCheck.Nodes {
    /// The limit of each cache. A forgotten node is learned again from its next introduction.
    private static final int CACHED_MAX = 10_000;

    private static final String INTRODUCE = GroupsGrpc.getIntroduceMethod().getFullMethodName();
    private static final String GREET = GroupsGrpc.getGreetMethod().getFullMethodName();

    private final Supplier<Tenants> tenants;
    private final Administration rules;
    private final @Nullable SwappableTls calling;
    private final Set<Set<String>> ofNodes =
            Collections.newSetFromMap(
                    CacheBuilder.newBuilder()
                            .maximumSize(CACHED_MAX)
                            .<Set<String>, Boolean>build()
                            .asMap());
    private final Cache<X509Certificate, Set<String>> parsed =
            CacheBuilder.newBuilder().weakKeys().maximumSize(CACHED_MAX).build();
    private final AtomicBoolean refused = new AtomicBoolean();
    private volatile Peers peers = new Peers(Set.of(), Oldest.CURRENT);

    /// The rules of the oldest version that a node runs. Such a node cannot introduce itself. Its own port
    /// is as lenient, so following its rules opens nothing.
    public enum Oldest {
        ADMITS_TENANTS,
        ADMITS_UNLISTED,
        CURRENT
    }

    /// What is known of the cluster's nodes.
    ///
    /// @param hosts the hosts of their Raft addresses
    public record Peers(Set<String> hosts, Oldest oldest) {}

    /// Creates the knowledge of one node.
    ///
    /// @param calling the TLS of this node's calls to others, or null for plain text
    public NodeIdentities(
            Supplier<Tenants> tenants, Administration rules, @Nullable SwappableTls calling) {
        this.tenants = tenants;
        this.rules = rules;
        this.calling = calling;
    }

    @Override
    public @Nullable X509Certificate own() {
        return calling == null ? null : calling.certificate();
    }

    /// Returns the identities of a certificate.
    public Set<String> of(X509Certificate certificate) {
        return parsed.asMap().computeIfAbsent(certificate, ClientIdentities::of);
    }

    /// Records the identities of a certificate that is known to be a node's.
    public void add(Collection<String> identities) {
        ofNodes.add(Set.copyOf(identities));
    }

    public void setPeers(Peers known) {
        peers = known;
    }

    /// Returns whether a node's certificate is known to have an identity.
    public boolean contains(String identity) {
        return ofNodes.stream().anyMatch(identities -> identities.contains(identity));
    }

    /// Returns whether a caller was refused since the last call of this method.
    public boolean takeRefused() {
        return refused.getAndSet(false);
    }

    @Override
    public Collection<String> hosts() {
        return peers.hosts;
    }

    /// The two open calls are how a node's certificate becomes known, and how a copy finds its original.
    @Override
    public boolean recognizes(X509Certificate certificate, String method) {
        Set<String> identities = of(certificate);
        return ofNodes.contains(identities)
                || method.equals(INTRODUCE)
                || method.equals(GREET)
                || peers.oldest != Oldest.CURRENT
                || isAdministrator(identities, tenants.get());
    }

    private boolean isAdministrator(Set<String> identities, Tenants now) {
        return Rights.of(Client.checked(identities, null), rules, now).listedAdministrator();
    }

    /// Returns why a certificate may not call a method on the Raft port, or null if it may.
    public @Nullable String refusal(X509Certificate certificate, String method) {
        Set<String> identities = of(certificate);
        Peers known = peers;
        if (ofNodes.contains(identities)
                || method.equals(INTRODUCE)
                || known.oldest == Oldest.ADMITS_TENANTS) {
            return null;
        }
        Tenants now = tenants.get();
        boolean ofHost =
                known.hosts.stream().anyMatch(host -> PeerCheck.isGoodFor(certificate, host));
        for (String identity : identities) {
            // A listed name that nodes share, such as localhost, must not keep a new node out.
            if ((!now.listing(identity).isEmpty() || now.revokes(Set.of(identity)))
                    && !(ofHost && contains(identity))) {
                refused.set(true);
                return "the certificate with the identity %s cannot be used on the Raft port, because that identity is listed for a tenant or has been revoked. Use a node's certificate."
                        .formatted(identity);
            }
        }
        // A restored copy learns from a greeting that its original runs.
        if (ofHost
                || admitsUnlisted(now)
                || known.oldest == Oldest.ADMITS_UNLISTED
                || method.equals(GREET)
                || isAdministrator(identities, now)) {
            return null;
        }
        refused.set(true);
        return "the cluster is closed, and the caller's certificate is not valid for the address of any of its nodes. Add the node first with `lattice node add` or `etcdctl member add`, or use a certificate that admin.identities lists.";
    }

    /// A first group that has lost its catalog must hear the surviving nodes, although its configuration closes it.
    private boolean admitsUnlisted(Tenants now) {
        return now.access().administrators().isEmpty()
                && (rules.defaultTenantOpen() || now.count() == 1);
    }
}
