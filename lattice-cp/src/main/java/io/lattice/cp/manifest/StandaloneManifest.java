package io.lattice.cp.manifest;

import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Supplies the fixed manifest (the cluster's tenants and Raft groups) of a cluster that has no
/// control plane. It places all configured tenants in one Raft group that consists of all
/// configured nodes.
public final class StandaloneManifest implements ManifestSource {
    /// The group's id.
    public static final String GROUP = "g1";

    /// The tenant with keyspace 1.
    public static final String FIRST_TENANT = "default";

    /// The name under which backups hold the cluster's own catalog. No tenant can have it.
    public static final String CATALOG = "_catalog";

    /// The keyspace of that catalog. The keyspaces of tenants are positive.
    public static final int CATALOG_KEYSPACE = Integer.MIN_VALUE;

    private static final int FIRST_KEYSPACE = 1;
    private static final long ROUTING_EPOCH = 1;

    private final Manifest manifest;

    /// The configured settings of one tenant.
    ///
    /// @param access the clients that may use it
    /// @param leaseTtl its lease TTL limits
    /// @param quota its rate and storage limits
    /// @param service its service settings
    public record Entry(
            Manifest.Access access,
            LeaseTtlPolicy leaseTtl,
            QuotaPolicy quota,
            Manifest.Service service) {
        /// Creates an entry with the default service settings.
        public Entry(Manifest.Access access, LeaseTtlPolicy leaseTtl, QuotaPolicy quota) {
            this(access, leaseTtl, quota, Manifest.Service.USUAL);
        }
    }

    /// Builds the manifest from the static configuration.
    ///
    /// @param tenants the tenants by name; no two may have the same [#keyspace(String)]
    /// @param voters all nodes of the cluster
    public StandaloneManifest(Map<String, Entry> tenants, List<Manifest.Replica> voters) {
        Map<String, Manifest.Tenant> entries = new HashMap<>();
        tenants.forEach((name, entry) ->
                entries.put(
                        name,
                        new Manifest.Tenant(
                                keyspace(name),
                                GROUP,
                                ROUTING_EPOCH,
                                entry.access,
                                entry.leaseTtl,
                                entry.quota,
                                entry.service)));
        this.manifest = new Manifest(entries, Map.of(GROUP, new Manifest.Group(voters)));
    }

    /// Returns a tenant's keyspace, the ID that prefixes its keys: 1 for "default", otherwise 31
    /// bits of the name's SHA-256. It depends only on the name, so reordering or editing the
    /// configuration, or a difference between nodes' files, cannot give one tenant another's keys.
    public static int keyspace(String tenant) {
        if (tenant.equals(FIRST_TENANT)) {
            return FIRST_KEYSPACE;
        }
        if (tenant.equals(CATALOG)) {
            return CATALOG_KEYSPACE;
        }
        byte[] digest = Sha256.digest(tenant.getBytes(StandardCharsets.UTF_8));
        int hash = ByteBuffer.wrap(digest).getInt() & Integer.MAX_VALUE;
        return Math.max(hash, FIRST_KEYSPACE + 1);
    }

    @Override
    public Manifest current() {
        return manifest;
    }
}
