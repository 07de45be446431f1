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
        SourceLinks links,
        CopyAccess clients) {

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
            String incarnation = life().id();
            if (incarnation.isEmpty()) {
                throw new SourceException(
                        "this node does not know yet whether its cluster is the one that started to follow etcd, or a copy of it");
            }
            throw new SourceException(
                    SourceException.Remedy.NONE,
                    "this cluster was restored or recovered from the one that followed etcd, so it must not follow that etcd (its incarnation is %s, and the original's was %s). If no switch was made, point the clients back to etcd. After a switch, etcd lacks the later writes, so keep the clients here and leave etcd's alarm in place."
                            .formatted(incarnation, adoption.getLife()));
        }
    }

    boolean owns(Adoption adoption) {
        return adoption.getLife().equals(life().id());
    }

    SourceCluster connect(Adoption adoption) throws IOException {
        return new SourceCluster(access(adoption));
    }

    SourceAccess access(Adoption adoption) throws IOException {
        clients.requireProtectedPorts(adoption);
        return new SourceAccess(sources, adoption);
    }

    void requireRoomForLeases(int keyspace, long count) throws SourceException {
        long max = leases.of(keyspace).max();
        if (count > max) {
            throw new SourceException(
                    "etcd has %d leases, but the tenant is limited to %d. Raise leases_max in the configuration of the nodes: see docs/limits.md."
                            .formatted(count, max));
        }
    }
}
