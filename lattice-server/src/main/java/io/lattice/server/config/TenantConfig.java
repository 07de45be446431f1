package io.lattice.server.config;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.util.List;
import java.util.Objects;

/// The settings of one tenant in a cluster without a control plane (a separate cluster that would
/// define the tenants). A tenant is a set of clients with its own keys and quotas. They come from
/// the section `tenants.tenant.NAME`, with defaults from the sections `tenants` and `limits`.
/// Immutable.
///
/// @param identities the common names and subject alternative names of the client certificates that
///     may use the tenant
/// @param serverNames the TLS server names (SNI) that select the tenant
/// @param quota the tenant's rate and storage limits
/// @param leaseTtl the minimum, default and maximum TTL of the tenant's leases
/// @param compaction the tenant's automatic compaction policy
public record TenantConfig(
        List<String> identities,
        List<String> serverNames,
        QuotaPolicy quota,
        LeaseTtlPolicy leaseTtl,
        CompactionPolicy compaction) {
    public TenantConfig {
        identities = TenantKeys.IDENTITIES.require(List.copyOf(identities));
        serverNames = TenantKeys.SERVER_NAMES.require(List.copyOf(serverNames));
        Objects.requireNonNull(quota, "quota");
        Objects.requireNonNull(leaseTtl, "leaseTtl");
        Objects.requireNonNull(compaction, "compaction");
    }
}
