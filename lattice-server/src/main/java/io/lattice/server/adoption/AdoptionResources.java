package io.lattice.server.adoption;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.ClusterLife;
import io.lattice.server.config.SourceConfig;
import java.io.IOException;
import java.util.List;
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
        Pool leases,
        GroupCalls groups,
        ManifestSource manifests,
        SourceLinks links) {

    ClusterLife life() {
        return groups.life();
    }

    /// Returns the voters of a group, or none if the group was removed.
    List<Manifest.Replica> voters(String group) {
        var found = manifests.current().groups().get(group);
        return found == null ? List.of() : found.voters();
    }

    /// Checks that this cluster has begun an adoption. A restored or forced copy of it must leave that etcd alone.
    void requireOwn(Adoption adoption) throws SourceException {
        if (!owns(adoption)) {
            throw new SourceException(
                    life().id().isEmpty()
                            ? SourceException.Remedy.RETRY
                            : SourceException.Remedy.NONE,
                    "this cluster is a copy or a successor of the one that followed etcd: found the life %s; allowed %s"
                            .formatted(life().id(), adoption.getLife()));
        }
    }

    boolean owns(Adoption adoption) {
        return adoption.getLife().equals(life().id());
    }

    SourceCluster connect(Adoption adoption) throws IOException {
        return new SourceCluster(access(adoption));
    }

    SourceAccess access(Adoption adoption) throws IOException {
        return new SourceAccess(sources, adoption);
    }

    void requireRoomForLeases(int keyspace, long count) throws SourceException {
        long max = leases.of(keyspace).max();
        if (count > max) {
            throw new SourceException(
                    "found %d leases in etcd; allowed %d, the tenant's limit on leases"
                            .formatted(count, max));
        }
    }
}
