package io.lattice.gateway.admission;

import java.util.Map;

/// Pools for tests of single parts.
public final class TestPools {
    private TestPools() {}

    /// Returns an undivided pool with the given limit for the node.
    public static Pool of(Limit limit, long max) {
        return new Pool(limit, new Capacity(0, Map.of("limits." + limit.key(), max)));
    }
}
