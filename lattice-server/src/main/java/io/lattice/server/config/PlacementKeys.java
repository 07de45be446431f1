package io.lattice.server.config;

import io.lattice.gateway.wire.HostPort;
import java.util.List;

/// The configuration keys of a cluster that grows beyond its first group.
final class PlacementKeys {
    static final ConfigKey<List<HostPort>> CLUSTER_JOIN =
            ConfigKey.optional("cluster.join", ValueType.someOf(ValueType.hostPort()));
    static final ConfigKey<Boolean> AUTOMATIC =
            ConfigKey.withDefault("placement.automatic", ValueType.bool(), false);
    static final ConfigKey<Integer> TENANT_SERIES =
            ConfigKey.withDefault("telemetry.tenants_max", ValueType.int32(1, 100_000), 256);

    private PlacementKeys() {}

    static List<ConfigKey<?>> all() {
        return List.of(CLUSTER_JOIN, AUTOMATIC, TENANT_SERIES);
    }
}
