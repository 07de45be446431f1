package io.lattice.server.config;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.server.config.LatticeConfig.Tenants;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Builds the configuration records of the `tenants` section and its per-tenant tables.
/// Contradictory keys of one tenant are reported as a problem of that tenant. The tenant then gets
/// placeholder values so that validation can continue.
final class TenantAssembler {
    /// The minimum lease TTL of etcd with its default election timeout.
    private static final Duration LEASE_TTL_MIN = Duration.ofSeconds(2);

    /// A name that no tenant can have, and so stands for the defaults.
    private static final String NO_TABLE = "";

    private final Settings settings;

    TenantAssembler(Settings settings) {
        this.settings = settings;
    }

    Tenants assemble() {
        String defaultTenant = settings.getOrDefault(ConfigKeys.TENANTS_DEFAULT_TENANT);
        Map<String, TenantConfig> tenants = new LinkedHashMap<>();
        tenants.put(defaultTenant, tenant(defaultTenant));
        settings.tenants().forEach(name -> tenants.put(name, tenant(name)));
        return new Tenants(
                defaultTenant,
                settings.getOrDefault(ConfigKeys.TENANTS_DEFAULT_OPEN),
                settings.get(ConfigKeys.TENANTS_QPS_LIMIT),
                settings.get(ConfigKeys.TENANTS_BYTES_LIMIT),
                settings.getOrDefault(ConfigKeys.TENANTS_LEASE_TTL_DEFAULT),
                leaseTtlMaxForAll(),
                settings.getOrDefault(ConfigKeys.TENANTS_WATCH_IDLE_TIMEOUT),
                tenant(NO_TABLE),
                tenants);
    }

    private TenantConfig tenant(String name) {
        QuotaPolicy quota =
                new QuotaPolicy(
                        limit(name, TenantKeys.QPS_LIMIT, ConfigKeys.TENANTS_QPS_LIMIT),
                        limit(name, TenantKeys.BYTES_LIMIT, ConfigKeys.TENANTS_BYTES_LIMIT),
                        limit(name, TenantKeys.BACKEND_QUOTA, ConfigKeys.LIMITS_BACKEND_QUOTA),
                        orElse(
                                own(name, TenantKeys.SPACE_RECOVERY),
                                settings.getOrDefault(ConfigKeys.TENANTS_SPACE_RECOVERY)));
        return new TenantConfig(
                orElse(own(name, TenantKeys.IDENTITIES), List.of()),
                orElse(own(name, TenantKeys.SERVER_NAMES), List.of()),
                quota,
                leaseTtl(name),
                compaction(name));
    }

    private CompactionPolicy compaction(String tenant) {
        Retention.Mode mode =
                orElse(
                        own(tenant, TenantKeys.COMPACTION_MODE),
                        settings.getOrDefault(ConfigKeys.TENANTS_COMPACTION_MODE));
        Retention retention =
                orElse(
                        own(tenant, TenantKeys.COMPACTION_RETENTION),
                        settings.getOrDefault(ConfigKeys.TENANTS_COMPACTION_RETENTION));
        @Nullable CompactionPolicy policy = retention.in(mode);
        if (policy != null) {
            return policy;
        }
        ConfigKey<Retention> own = TenantKeys.of(tenant, TenantKeys.COMPACTION_RETENTION);
        ConfigKey<Retention.Mode> ownMode = TenantKeys.of(tenant, TenantKeys.COMPACTION_MODE);
        if (!tenant.equals(NO_TABLE)
                && !settings.isBroken(ownMode)
                && !settings.isBroken(ConfigKeys.TENANTS_COMPACTION_MODE)) {
            settings.report(
                    settings.has(own)
                            ? own
                            : settings.has(ownMode)
                                    ? ownMode
                                    : ConfigKeys.TENANTS_COMPACTION_RETENTION,
                    "invalid retention "
                            + retention
                            + ": expected "
                            + (mode == Retention.Mode.REVISION
                                    ? "a number of revisions if auto_compaction_mode is \"revision\""
                                    : "at most 8760 hours if auto_compaction_mode is \"periodic\""));
        }
        return CompactionPolicy.OFF;
    }

    private <T> @Nullable T own(String tenant, ConfigKey<T> key) {
        return settings.get(TenantKeys.of(tenant, key));
    }

    private long limit(String tenant, ConfigKey<Long> own, ConfigKey<Long> forAll) {
        return orElse(own(tenant, own), orElse(settings.get(forAll), 0L));
    }

    private Duration leaseTtlMaxForAll() {
        return orElse(settings.get(ConfigKeys.TENANTS_LEASE_TTL_MAX), LeaseTtlPolicy.LONGEST);
    }

    private LeaseTtlPolicy leaseTtl(String tenant) {
        Duration defaultForAll = settings.getOrDefault(ConfigKeys.TENANTS_LEASE_TTL_DEFAULT);
        Duration defaultTtl = orElse(own(tenant, TenantKeys.LEASE_TTL_DEFAULT), defaultForAll);
        Duration max = orElse(own(tenant, TenantKeys.LEASE_TTL_MAX), leaseTtlMaxForAll());
        @Nullable Duration ownMin = own(tenant, TenantKeys.LEASE_TTL_MIN);
        Duration min = ownMin != null ? ownMin : shorter(defaultTtl, LEASE_TTL_MIN);
        if (min.compareTo(defaultTtl) <= 0 && defaultTtl.compareTo(max) <= 0) {
            return new LeaseTtlPolicy(min, defaultTtl, max);
        }
        ConfigKey<Duration> culprit = culprit(tenant);
        if (culprit != null) {
            settings.report(
                    culprit,
                    "the lease TTLs must be in ascending order, but the minimum is %d ms, the default %d ms and the maximum %d ms. Values that the tenant does not set come from [tenants]."
                            .formatted(min.toMillis(), defaultTtl.toMillis(), max.toMillis()));
        }
        // If the tenant sets none of the keys, the section tenants contradicts itself, and
        // ConfigRules reports that.
        return new LeaseTtlPolicy(LEASE_TTL_MIN, LEASE_TTL_MIN, LEASE_TTL_MIN);
    }

    private @Nullable ConfigKey<Duration> culprit(String tenant) {
        for (ConfigKey<Duration> key :
                List.of(
                        TenantKeys.LEASE_TTL_MIN,
                        TenantKeys.LEASE_TTL_DEFAULT,
                        TenantKeys.LEASE_TTL_MAX)) {
            ConfigKey<Duration> own = TenantKeys.of(tenant, key);
            if (settings.has(own)) {
                return own;
            }
        }
        return null;
    }

    private static Duration shorter(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    private static <T> T orElse(@Nullable T value, T other) {
        return value != null ? value : other;
    }
}
