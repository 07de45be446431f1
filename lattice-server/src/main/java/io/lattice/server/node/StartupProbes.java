package io.lattice.server.node;

import io.lattice.gateway.health.NodeHealth;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.TelemetryPorts;
import io.lattice.server.observability.TelemetryServers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Answers probes on the metrics ports during a long step before the node exists, so that a
/// liveness probe does not end that step. It must be closed before the node binds those ports.
/// Confined to the thread that starts the node.
public final class StartupProbes implements AutoCloseable {
    private final TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
    private final TelemetryServers servers;

    /// Binds the metrics ports.
    ///
    /// @throws IOException if a port or a certificate cannot be used
    public StartupProbes(LatticeConfig config) throws IOException {
        TelemetryPorts ports =
                TelemetryMapping.ports(
                        config.telemetry(), ClientPortMapping.tls(config, certificates));
        this.servers = TelemetryServers.ofHealth(ports, new HealthEndpoints(new Starting()));
    }

    @Override
    public void close() {
        servers.close();
        certificates.close();
    }

    /// The state of a node without Raft groups, which is alive but not ready.
    private static final class Starting implements NodeHealth {
        @Override
        public boolean hasLeader() {
            return false;
        }

        @Override
        public List<String> alarms() {
            return List.of();
        }

        @Override
        public void read(boolean linearizable, Consumer<@Nullable String> result) {
            result.accept(linearizable ? "this node serves no Raft group yet" : null);
        }

        @Override
        public Readiness readiness() {
            return new Readiness(false, false, false, false, "", 0, 0);
        }

        @Override
        public Map<String, String> versions() {
            return NodeStatus.etcdVersions();
        }
    }
}
