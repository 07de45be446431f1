package io.lattice.server.catalog;

import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.GroupHandle;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The source of this node's manifest, the description of the tenants and of the nodes that host
/// each Raft group. Thread-safe. An instance is opened and closed once.
public sealed interface Manifests extends AutoCloseable
        permits OwnManifests, ControlPlaneManifests {
    /// Opens the configured source. With a control plane, blocks until a manifest is available from
    /// the control plane or from disk, because the node cannot know its groups without one.
    ///
    /// @param certificates watches the control plane's TLS files for changes after this call
    /// @throws IOException if the certificates or this node's files cannot be used
    static Manifests open(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        return switch (config.controlPlane().mode()) {
            case STANDALONE -> OwnManifests.open(config);
            case CLUSTOR -> ControlPlaneManifests.open(config, certificates);
        };
    }

    /// Returns the manifest of a node that may be stopped, and changes none of its files.
    ///
    /// @param scratch a directory for temporary files
    static Manifest peek(LatticeConfig config, TlsReloader certificates, Path scratch)
            throws IOException, InterruptedException {
        return switch (config.controlPlane().mode()) {
            case STANDALONE -> OwnManifests.ofSurvivor(config);
            case CLUSTOR -> ControlPlaneManifests.peek(config, certificates, scratch);
        };
    }

    ManifestSource source();

    /// Registers the callback that receives every later manifest.
    void follow(Consumer<Manifest> listener);

    /// Returns the catalog behind the manifest. Called once, when the node can call other nodes,
    /// whose addresses it has from the manifest.
    ///
    /// @param firstGroup supplies this node's member of the first group, or null if it serves none
    FollowedCatalog connect(
            String nodeId,
            LifeKeeper life,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup);

    /// Returns the manifest whose members the cluster itself may change, or null with a control
    /// plane and on a node outside the first group.
    @Nullable AgreedManifest agreed();

    /// Returns the control plane's confirmed documents, or null if there are none.
    @Nullable ManifestDocuments confirmedDocuments();

    /// Returns whether the last attempt to take up the control plane's manifest has failed.
    boolean isUnconfirmed();

    /// Returns whether this node has rejected the control plane's current manifest.
    boolean isRefusing();

    /// Returns whether the tenants' certificates are known to have write access to the control plane.
    /// It may block for a call.
    boolean isExposed();

    @Override
    void close();
}
