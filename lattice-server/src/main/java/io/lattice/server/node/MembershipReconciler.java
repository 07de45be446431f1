package io.lattice.server.node;

import io.lattice.cp.cache.CacheState;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What the leader of a group does so that Raft has the members that the manifest names, where they are. An old manifest might name fewer, so
/// nothing is done by it.
///
/// @param agreed the same manifest if the cluster itself may change its members; null with a control plane
record MembershipReconciler(ManifestSource manifests, @Nullable AgreedManifest agreed) {
    /// Takes the next step, if this node leads and there is one.
    void tend(HostedGroup group) {
        Manifest.Group wanted = manifests.current().groups().get(group.name());
        if (wanted == null || manifests.state() != CacheState.FRESH) {
            return;
        }
        List<String> voters = nodeIds(wanted.voters());
        List<String> listeners = nodeIds(wanted.listeners());
        if (agreed == null) {
            group.member().reconcile(voters, listeners, true);
        } else if (agreed.isAgreed()) {
            group.member().readdress(addresses(wanted));
            group.member().reconcile(voters, listeners, false);
        } else if (voters.size() == 1 && group.raft().members().size() == 1) {
            // A node without others is where its configuration says: so it can get an address at
            // which others reach it, and then get others.
            group.member().readdress(addresses(wanted));
        }
    }

    private static List<String> nodeIds(List<Manifest.Replica> replicas) {
        return replicas.stream().map(Manifest.Replica::nodeId).toList();
    }

    private static Map<String, String> addresses(Manifest.Group members) {
        return Stream.concat(members.voters().stream(), members.listeners().stream())
                .collect(Collectors.toMap(Manifest.Replica::nodeId, Manifest.Replica::raftAddress));
    }
}
