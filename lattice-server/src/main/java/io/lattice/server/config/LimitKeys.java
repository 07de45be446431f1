package io.lattice.server.config;

import io.lattice.gateway.admission.Capacity;
import io.lattice.gateway.admission.Limit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Defines the configuration keys of each [Limit], and reads their values. A limit caps a resource
/// that a node holds for clients, such as watchers or leases. Each limit has a key in three
/// sections: `limits` for the whole node, `tenants` for each tenant, and `tenants.tenant.NAME` for
/// one tenant.
final class LimitKeys {
    private LimitKeys() {}

    /// Returns the keys of all limits in one section.
    static List<ConfigKey<Long>> in(String section) {
        return Arrays.stream(Limit.values()).map(limit -> key(section, limit)).toList();
    }

    private static ConfigKey<Long> key(String section, Limit limit) {
        long least = limit == Limit.RESPONSE_BYTES ? 4 << 20 : 1;
        return ConfigKey.optional(section + "." + limit.key(), ValueType.integer(least, 1L << 40));
    }

    /// Returns the configured limits for this process's heap.
    static Capacity read(Settings settings) {
        List<String> sections =
                new ArrayList<>(List.of(Capacity.NODE_SECTION, Capacity.TENANTS_SECTION));
        settings.tenants().forEach(tenant -> sections.add(TenantKeys.SECTION + "." + tenant));
        Map<String, Long> given = new HashMap<>();
        for (String section : sections) {
            for (ConfigKey<Long> key : in(section)) {
                Long value = settings.get(key);
                if (value != null) {
                    given.put(key.name(), value);
                }
            }
        }
        return new Capacity(Runtime.getRuntime().maxMemory(), given);
    }
}
