package io.lattice.server.node;

import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.routing.RelayService;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.RaftHost;
import io.lattice.server.backup.shipping.BackupShipper;
import io.lattice.server.catalog.Manifests;
import org.jspecify.annotations.Nullable;

/// The parts of a running node, which [StartSteps] has opened and [LatticeNode] stops.
///
/// @param backup null if no backup is configured
record NodeParts(
        TlsReloader certificates,
        Manifests manifests,
        @Nullable BackupShipper backup,
        NodeContext context,
        RaftHost raft,
        HostedGroups groups,
        NodeTelemetry telemetry,
        RelayService relay,
        ClientApi clients,
        ClientPort clientPort) {}
