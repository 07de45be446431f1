package io.lattice.gateway.maintenance;

import io.lattice.raft.GroupHandle;
import io.lattice.raft.connections.JsonPage;
import io.lattice.statemachine.backup.EtcdMember;
import java.util.Map;
import java.util.stream.Collectors;

/// Renders `/members` of etcd's peer port from this node's own state. It does not block.
public final class MembersPage {
    private MembersPage() {}

    /// Returns a group's members in the order of their IDs.
    ///
    /// @throws io.lattice.statemachine.apply.StoreUnavailableException while the store is replaced
    public static JsonPage of(GroupHandle group, long clusterId) {
        String members =
                new MemberDirectory(group)
                        .asInEtcd().stream()
                                .map(EtcdMember::toJson)
                                .collect(Collectors.joining(",", "[", "]"));
        // An older node takes a port for etcd's if this name has etcd's capitals.
        return new JsonPage(
                members + "\n", Map.of("x-etcd-cluster-id", Long.toHexString(clusterId)));
    }
}
