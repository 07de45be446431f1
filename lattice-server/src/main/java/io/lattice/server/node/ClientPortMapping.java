package io.lattice.server.node;

import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.http.Limits;
import io.lattice.gateway.rpc.CheckedRequests;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.connections.FairReserve;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Translates the configuration into the settings of the client port.
final class ClientPortMapping {
    private static final Logger LOG = LoggerFactory.getLogger(ClientPortMapping.class);

    /// The timeout for a TLS handshake, and for receiving the headers of a request.
    private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(10);

    /// The timeout for receiving the body of a request to the JSON gateway.
    private static final Duration BODY_TIME = Duration.ofMinutes(1);

    private ClientPortMapping() {}

    /// Returns the port's TLS settings, which follow the certificate files, or null without TLS.
    static @Nullable PortTls tls(LatticeConfig config, TlsReloader certificates)
            throws IOException {
        TlsFiles files = config.grpc().tls();
        if (files == null) {
            return null;
        }
        PortTls.Certificates clients =
                switch (config.grpc().clientCertificates()) {
                    case STRICT -> PortTls.Certificates.STRICT;
                    case EXCEPT_HEALTH -> PortTls.Certificates.EXCEPT_HEALTH;
                    case REQUIRED -> PortTls.Certificates.NEEDED;
                    case OPTIONAL -> PortTls.Certificates.TAKEN;
                    case NONE -> PortTls.Certificates.NONE;
                };
        return certificates.follow(
                "client port",
                files,
                material ->
                        PortTls.forClients(
                                material,
                                clients,
                                config.grpc().tlsProtocols(),
                                config.grpc().cipherSuites()));
    }

    /// Returns the rules by which calls are assigned to tenants.
    static TenantAdmission admission(
            LatticeConfig config,
            LiveTenants tenants,
            EpochCheck epochs,
            @Nullable PortTls clientTls) {
        return new TenantAdmission(
                tenants,
                epochs,
                clientTls == null
                        ? TenantAdmission.PlainText.ALL
                        : config.grpc().plainBinds().isEmpty()
                                ? TenantAdmission.PlainText.NONE
                                : TenantAdmission.PlainText.UNLISTED,
                clientTls != null && !clientTls.needsCertificate(),
                administration(config));
    }

    static Administration administration(LatticeConfig config) {
        return new Administration(
                Set.copyOf(config.admin().identities()), config.tenants().defaultTenantOpen());
    }

    /// Returns the port's limits.
    ///
    /// @param groups the number of this node's groups, whose stores need file descriptors too
    static Limits limits(
            LatticeConfig config, CheckedRequests checks, OpenFiles files, int groups) {
        int connections = connectionsMax(config, files, Math.max(1, groups));
        return new Limits(
                connections,
                config.grpc().idleTimeout(),
                HANDSHAKE_TIME,
                BODY_TIME,
                checks.transportBytesMax(),
                connections < config.grpc().maxConnections()
                        ? "the limit of open files"
                        : "max_connections");
    }

    /// Returns the configured connection limit, reduced if necessary to leave enough file
    /// descriptors for the Raft log and the stores.
    private static int connectionsMax(LatticeConfig config, OpenFiles files, int stores) {
        int tables =
                stores
                        * StoreOptions.shared(
                                        stores, files.tables(), config.limits().storeThreads())
                                .maxOpenFiles();
        int possible = (int) FairReserve.limitWithin(files.clients(OpenFiles.openNow(), tables));
        int configured = config.grpc().maxConnections();
        if (possible < configured) {
            LOG.warn(
                    "the limit on open files (ulimit -n) is {}, so this node accepts only {} client connections, although listeners.grpc.max_connections is {}. Raise the limit to accept more.",
                    files.limit(),
                    possible,
                    configured);
        }
        return Math.min(possible, configured);
    }
}
