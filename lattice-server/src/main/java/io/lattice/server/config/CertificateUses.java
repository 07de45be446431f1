package io.lattice.server.config;

import io.lattice.gateway.security.CertificateUse;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Derives from the configuration what each of a node's certificates is used for.
public final class CertificateUses {
    private CertificateUses() {}

    /// Returns the uses of all certificates that somebody verifies.
    ///
    /// @param grown whether the cluster is known to have other nodes. The configuration of its first node may
    ///     name none.
    public static List<CertificateUse> of(LatticeConfig config, boolean grown) {
        List<CertificateUse> uses = new ArrayList<>();
        if (config.grpc().tls() != null) {
            uses.add(CertificateUse.ofServer(config.grpc().tls()));
        }
        LatticeConfig.Cluster cluster = config.cluster();
        TlsFiles port = cluster.tls();
        TlsFiles caller = cluster.callerTls();
        boolean hasPeers = grown || cluster.peers().size() > 1 || !cluster.join().isEmpty();
        boolean serves = !cluster.plainPort();
        boolean dials =
                serves || cluster.peers().stream().anyMatch(peer -> peer.scheme().equals("https"));
        if (hasPeers && dials && port != null && port.ca() != null) {
            // Without a list of peers, the node's own address is only a guess.
            String host =
                    !serves || cluster.peers().isEmpty() ? null : cluster.raftAddress().host();
            uses.add(new CertificateUse(port, serves, caller == null, true, host));
            if (caller != null) {
                uses.add(new CertificateUse(caller, false, true, true, null));
            }
        }
        LatticeConfig.ControlPlane controlPlane = config.controlPlane();
        if (controlPlane.mode() == LatticeConfig.ControlPlaneMode.CLUSTOR
                && controlPlane.tls() != null
                && controlPlane.endpoints().stream()
                        .anyMatch(endpoint -> "https".equals(endpoint.getScheme()))) {
            uses.add(new CertificateUse(controlPlane.tls(), false, true, false, null));
        }
        return uses;
    }

    /// Returns the reasons for which clients, other nodes or the control plane would refuse the certificates.
    public static List<String> defects(LatticeConfig config) throws IOException {
        List<String> defects = new ArrayList<>();
        for (CertificateUse use : of(config, false)) {
            defects.addAll(use.defects(TlsMaterial.load(use.files())));
        }
        return defects.stream().distinct().toList();
    }

    /// Refuses a certificate that lacks an extended key usage that the other nodes require. Other defects do not
    /// prevent a start, because those nodes may have other CAs and rules than this one.
    ///
    /// @param grown as for [#of]
    public static void requireUsableAmongPeers(LatticeConfig config, boolean grown)
            throws IOException {
        for (CertificateUse use : of(config, grown)) {
            List<String> missing =
                    use.toPeers() ? use.missingUsages(TlsMaterial.load(use.files())) : List.of();
            if (!missing.isEmpty()) {
                throw new IOException(missing.getFirst());
            }
        }
    }
}
