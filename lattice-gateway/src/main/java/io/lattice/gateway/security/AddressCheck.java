package io.lattice.gateway.security;

import io.lattice.raft.peer.PeerTls;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the address of a caller on the Raft port with the subject alternative names of its
/// certificate, as etcd does on its peer port (`checkCertSAN`). A certificate matches if it names
/// the address, or if DNS connects one of its hosts with the address.
///
/// etcd also lets a certificate without hosts and addresses match every address. That is what most clients have, so
/// [Rule#EXCEPT_NODES] does so only if this node calls the others with such a certificate itself.
///
/// Thread-safe. Each DNS lookup has a thread of its own, because the resolver blocks in native code.
public final class AddressCheck implements PeerTls.Addresses {
    private static final Logger LOG = LoggerFactory.getLogger(AddressCheck.class);

    /// A caller beyond this number does not match, and tries again with its next connection.
    private static final int LOOKUPS_MAX = 64;

    /// This is shorter than the port's timeout for a handshake.
    private static final int LOOKUP_SECONDS_MAX = 8;

    private final Rule rule;
    private final Nodes nodes;
    private final Semaphore lookups = new Semaphore(LOOKUPS_MAX);

    /// Which callers must come from an address that their certificate names.
    public enum Rule {
        /// All of them, as in etcd.
        STRICT,
        /// Those that are not known to belong to the cluster.
        EXCEPT_NODES,
        UNCHECKED
    }

    /// What a node knows of the others. No method blocks.
    public interface Nodes {
        /// Returns the hosts of the nodes' Raft addresses.
        Collection<String> hosts();

        /// Returns the certificate with which this node calls the others, or null if it has none.
        @Nullable X509Certificate own();

        /// Returns whether a certificate may call a method wherever it comes from, although it is not
        /// valid for any of those hosts.
        boolean recognizes(X509Certificate certificate, String method);
    }

    public AddressCheck(Rule rule, Nodes nodes) {
        this.rule = rule;
        this.nodes = nodes;
    }

    @Override
    public boolean isExempt(X509Certificate certificate, String method) {
        return switch (rule) {
            case STRICT -> false;
            case EXCEPT_NODES ->
                    nodes.recognizes(certificate, method)
                            || nodeHosts(certificate).findAny().isPresent();
            case UNCHECKED -> true;
        };
    }

    private Stream<String> nodeHosts(X509Certificate certificate) {
        return nodes.hosts().stream().filter(host -> PeerCheck.isGoodFor(certificate, host));
    }

    @Override
    public CompletableFuture<Boolean> matches(X509Certificate certificate, InetAddress address) {
        List<String> names = SubjectNames.alternative(certificate, SubjectNames.DNS_NAME);
        if (isExempt(certificate, "")
                || (namesNoHost(certificate) && admitsWithoutHost())
                || PeerCheck.namesAddress(certificate, address)) {
            return CompletableFuture.completedFuture(true);
        }
        if (names.isEmpty() || !lookups.tryAcquire()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> found = new CompletableFuture<>();
        Thread.ofPlatform()
                .name("lattice-peer-lookup")
                .daemon()
                .start(() -> {
                    try {
                        found.complete(isInDns(certificate, names, address));
                    } finally {
                        lookups.release();
                    }
                });
        return found.completeOnTimeout(false, LOOKUP_SECONDS_MAX, TimeUnit.SECONDS);
    }

    private boolean admitsWithoutHost() {
        X509Certificate own = nodes.own();
        return rule == Rule.STRICT || own == null || namesNoHost(own);
    }

    private static boolean namesNoHost(X509Certificate certificate) {
        return SubjectNames.alternative(certificate, SubjectNames.DNS_NAME).isEmpty()
                && SubjectNames.alternative(certificate, SubjectNames.IP_ADDRESS).isEmpty();
    }

    /// Java's reverse lookup returns only one of an address's names, where etcd tries all of them. The
    /// nodes' hosts that a wildcard covers are therefore resolved as well.
    private boolean isInDns(X509Certificate certificate, List<String> names, InetAddress address) {
        List<String> domains =
                names.stream()
                        .filter(name -> name.startsWith("*."))
                        .map(name -> name.substring(1).toLowerCase(Locale.ROOT))
                        .toList();
        return Stream.concat(
                                nodeHosts(certificate),
                                names.stream().filter(name -> !name.startsWith("*.")))
                        .distinct()
                        .anyMatch(host -> resolvesTo(host, address))
                || domains.stream()
                        .anyMatch(domain ->
                                address.getCanonicalHostName()
                                        .toLowerCase(Locale.ROOT)
                                        .endsWith(domain));
    }

    private static boolean resolvesTo(String host, InetAddress address) {
        try {
            return List.of(InetAddress.getAllByName(host)).contains(address);
        } catch (UnknownHostException e) {
            LOG.debug("a host name in a caller's certificate cannot be resolved", e);
            return false;
        }
    }
}
