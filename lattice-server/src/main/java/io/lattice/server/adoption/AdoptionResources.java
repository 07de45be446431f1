package io.lattice.server.adoption;

import io.lattice.gateway.admission.Pool;
import io.lattice.server.config.SourceConfig;
import java.util.Map;

/// What a node provides for following etcd clusters, and its limits.
///
/// @param requestBytes the limit on one key with its value
/// @param leases the limit on the tenants' leases
public record AdoptionResources(
        String nodeId,
        Map<String, SourceConfig> sources,
        ScratchFiles scratch,
        int requestBytes,
        Pool leases) {

    void requireRoomForLeases(int keyspace, long count) throws SourceException {
        long max = leases.of(keyspace).max();
        if (count > max) {
            throw new SourceException(
                    "found %d leases in etcd; allowed %d, the tenant's limit on leases"
                            .formatted(count, max));
        }
    }
}
