package io.lattice.server.node;

import io.lattice.gateway.admission.ClientIdentities;
import io.lattice.gateway.security.AddressCheck;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.LatticeConfig;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a node that has not opened its data knows of the others: their configured hosts, and that they
/// may share its certificate. Thread-safe.
///
/// @param calling the TLS of this node's calls to others
record ConfiguredNodes(LatticeConfig.Cluster cluster, SwappableTls calling)
        implements AddressCheck.Nodes {
    @Override
    public Collection<String> hosts() {
        return Stream.concat(
                        cluster.peers().stream().map(LatticeConfig.Peer::raftAddress),
                        cluster.join().stream())
                .map(HostPort::host)
                .toList();
    }

    @Override
    public @Nullable X509Certificate own() {
        return calling.certificate();
    }

    @Override
    public boolean recognizes(X509Certificate certificate, String method) {
        X509Certificate own = own();
        return own != null && ClientIdentities.of(own).equals(ClientIdentities.of(certificate));
    }
}
