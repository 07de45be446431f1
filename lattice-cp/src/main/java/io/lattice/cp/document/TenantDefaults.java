package io.lattice.cp.document;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.time.Duration;

/// The values from a node's configuration that apply when a tenant's document omits a setting.
public record TenantDefaults(
        LeaseTtlPolicy leaseTtl,
        QuotaPolicy quota,
        Duration watchIdleTimeout,
        CompactionPolicy compaction) {}
