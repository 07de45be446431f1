package io.lattice.gateway.admission;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The configured value of each resource [Limit], for the node and for individual tenants. A node
/// limit that is not configured has a default, which for most limits grows with the heap. A tenant
/// has a limit of its own only if one is configured; otherwise only its part of the node's limit
/// ([Pool]) bounds it. Immutable.
///
/// @param heapBytes the maximum heap size, from which the defaults are derived
/// @param given the values that the configuration sets, by their full keys
public record Capacity(long heapBytes, Map<String, Long> given) {
    public static final String NODE_SECTION = "limits";
    public static final String TENANTS_SECTION = "tenants";

    /// The prefix of the configuration sections for individual tenants.
    public static final String TENANT_SECTIONS = "tenants.tenant";

    public Capacity {
        given = Map.copyOf(given);
    }

    /// The value of a limit, and the configuration key that sets it.
    public record Bound(long value, String key) {}

    /// Returns the defaults for the heap of this process.
    public static Capacity defaults() {
        return new Capacity(Runtime.getRuntime().maxMemory(), Map.of());
    }

    /// Returns the bound for all tenants of the node together.
    public Bound ofNode(Limit limit) {
        String key = NODE_SECTION + "." + limit.key();
        return new Bound(given.getOrDefault(key, limit.defaultFor(heapBytes)), key);
    }

    /// Returns a tenant's own bound, or null if only its share of the node's bound applies.
    public @Nullable Bound ofTenant(Limit limit, String tenant) {
        for (String section : List.of(TENANT_SECTIONS + "." + tenant, TENANTS_SECTION)) {
            String key = section + "." + limit.key();
            Long value = given.get(key);
            if (value != null) {
                return new Bound(value, key);
            }
        }
        return null;
    }
}
