package io.lattice.server.catalog;

import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.server.config.LatticeConfig;
import java.util.Objects;

/// Detects a control plane that the tenants' own certificates can write to. They could then edit the
/// manifest, so its identities would restrict nobody.
public final class ExposedControlPlane {
    /// Says what is wrong, as a clause.
    public static final String CAUSE =
            "the control plane accepts every certificate of the clients' CA, so any client could edit the manifest";

    /// Says what to do about it.
    public static final String ADVICE =
            "Close the control plane with `lattice cluster close --admin`, naming yourself and the nodes. Alternatively, enable authentication there, or give it a CA of its own and set control_plane.tls_chain_path, tls_key_path and tls_ca_path.";

    private ExposedControlPlane() {}

    /// Returns whether a node calls the control plane with the files of its client port, and the
    /// control plane admits any certificate that it trusts. It may block for a call.
    public static boolean isExposed(LatticeConfig node, ControlPlaneClient client)
            throws ControlPlaneException {
        TlsFiles clients = node.grpc().tls();
        TlsFiles own = node.controlPlane().tls();
        return clients != null
                && own != null
                && own.chain().equals(clients.chain())
                && Objects.equals(own.ca(), clients.ca())
                && client.admitsEveryCertificate();
    }
}
