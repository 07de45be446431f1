package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.grpc.Status;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.Adoption.Credentials;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.SourceConfig;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides who may use the copy of an etcd that does not admit everybody. The nodes read and write that etcd with their
/// own credentials, so these rules take the place of etcd's:
///
/// - If the source has credentials, a node needs mutual TLS on both ports to call etcd or to serve the copy.
/// - If they include a client certificate, only listed certificates may use the copy.
///
/// Thread-safe.
///
/// @param rules this node's rules for administrators
public record CopyAccess(
        LatticeConfig config,
        Administration rules,
        ManifestSource manifests,
        Supplier<Tenants> tenants) {

    /// Returns what an etcd asks of its clients. Removing the source from the configuration does not lower that.
    Credentials credentials(Adoption adoption) {
        SourceConfig source = config.sources().get(adoption.getSource());
        Credentials configured = Credentials.NONE;
        if (source != null && source.certificate() != null) {
            configured = Credentials.CERTIFICATE;
        } else if (source != null && source.password() != null) {
            configured = Credentials.PASSWORD;
        }
        return Comparators.max(configured, adoption.getCredentials());
    }

    /// Returns whether this node is configured to pass writes on to a source.
    boolean relaysWrites(String name) {
        SourceConfig source = config.sources().get(name);
        return source != null && source.relayWrites();
    }

    /// Returns whether this node refuses the calls that would change an adoption's etcd.
    boolean isReadOnly(Adoption adoption) {
        return adoption.getReadOnly() && !relaysWrites(adoption.getSource());
    }

    /// Checks that this node may use the credentials of a source.
    void requireProtectedPorts(Adoption adoption) throws SourceException {
        String problem = portProblem(adoption);
        if (problem != null) {
            throw new SourceException(problem);
        }
    }

    private @Nullable String portProblem(Adoption adoption) {
        boolean checksClients = hasCa(config.grpc().tls());
        boolean checksNodes = hasCa(config.cluster().tls()) && !config.cluster().plainPort();
        if ((checksClients && checksNodes) || credentials(adoption) == Credentials.NONE) {
            return null;
        }
        return "the etcd source %s requires credentials, but the %s port of node %s does not check certificates, so a copy there would be open to clients that etcd refuses. Give both ports of every node TLS with a CA, and close the cluster. See docs/adopt.md."
                .formatted(
                        adoption.getSource(),
                        checksClients ? "Raft" : "client",
                        config.cluster().nodeId());
    }

    private static boolean hasCa(@Nullable TlsFiles files) {
        return files != null && files.ca() != null;
    }

    /// Checks that a tenant's own rules keep out the clients that its copy refuses. Only they apply after a switch.
    void requireRestricted(String tenant, Adoption adoption) throws SourceException {
        requireProtectedPorts(adoption);
        if (credentials(adoption) != Credentials.CERTIFICATE) {
            return;
        }
        if (rules.isOpen(tenants.get().access())) {
            throw new SourceException(
                    "the etcd source %s requires a client certificate, but this cluster is open to every certificate of its CA. Close it with `lattice cluster close --admin IDENTITY`."
                            .formatted(adoption.getSource()));
        }
        Manifest.Tenant entry = manifests.current().tenants().get(tenant);
        if (entry != null
                && entry.access().identities().isEmpty()
                && !entry.access().serverNames().isEmpty()) {
            throw new SourceException(
                    "the etcd source %s requires a client certificate, but tenant %s admits unlisted clients at its server name. List its clients with `lattice tenant set %2$s --identity IDENTITY`."
                            .formatted(adoption.getSource(), tenant));
        }
    }

    /// Returns the status that keeps a caller away from a tenant's copy, or null if it may use the copy.
    @Nullable Status refusal(Admitted caller, String tenant, Adoption adoption) {
        Credentials needed = credentials(adoption);
        if (needed == Credentials.NONE) {
            return null;
        }
        String problem = portProblem(adoption);
        if (problem != null) {
            return Status.PERMISSION_DENIED.withDescription("lattice: " + problem);
        }
        // Another node, which has no TLS, may have passed the call on.
        if (caller.client().kind() != Client.Kind.CHECKED) {
            return denial(tenant, "credentials", "Connect to a node that has TLS.");
        }
        return needed == Credentials.PASSWORD || isListed(caller, tenant)
                ? null
                : denial(
                        tenant,
                        "a client certificate",
                        "Use a certificate that the tenant lists, as `lattice tenant show` prints them.");
    }

    private boolean isListed(Admitted caller, String tenant) {
        Manifest.Tenant entry = manifests.current().tenants().get(tenant);
        return (entry != null && caller.client().isIn(entry.access().identities()))
                || caller.rank(tenants.get()) == Administration.Rank.LISTED;
    }

    private static Status denial(String tenant, String needed, String advice) {
        return Status.PERMISSION_DENIED.withDescription(
                "lattice: tenant \"%s\" is a copy of an etcd that requires %s. %s"
                        .formatted(tenant, needed, advice));
    }
}
