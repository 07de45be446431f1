package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.raft.GroupHandle;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.catalog.CatalogManifest;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Changes a Raft group's membership, on the leader, to match the manifest (the description of the
/// desired groups). It does nothing unless the manifest is fresh, because an outdated one might
/// name fewer members. Fresh means recently confirmed by the control plane or, without one, by the
/// first group.
///
/// That first group needs no confirmation, but its membership follows the manifest only once
/// its member list has been agreed through Raft, for example after `etcdctl member add`. Members'
/// addresses are then updated too. Before that, editing the configured peers changes no membership,
/// and only a single-node cluster takes a changed address from its configuration.
///
/// @param agreed the same manifest, if the cluster itself may change its members; null with a
///     control plane, and on a node outside the first group
/// @param fresh whether the manifest is fresh
record MembershipReconciler(
        ManifestSource manifests, @Nullable AgreedManifest agreed, BooleanSupplier fresh) {
    /// Makes the next membership change, if this node is the leader and a change is needed.
    void tend(HostedGroup group) {
        Manifest.Group wanted = manifests.current().groups().get(group.name());
        if (wanted == null) {
            return;
        }
        List<String> voters = nodeIds(wanted.voters());
        List<String> listeners = nodeIds(wanted.listeners());
        if (agreed == null || !group.isAgreed()) {
            if (fresh.getAsBoolean()) {
                // Unlike `lattice node add`, an edit of a control plane is not checked against the
                // nodes.
                if (manifests instanceof CatalogManifest) {
                    group.member().readdress(addresses(wanted));
                }
                group.member().reconcile(voters, listeners, true);
            }
        } else if (agreed.isAgreed()) {
            group.member().readdress(addresses(wanted));
            group.member().reconcile(voters, listeners, false);
        } else if (voters.size() == 1 && group.raft().members().size() == 1) {
            // A single node takes its address from the configuration. The operator can thus give it
            // a reachable address first, and add members afterwards.
            group.member().readdress(addresses(wanted));
        }
    }

    /// Returns whether a group has the members that the manifest names, each in its role.
    boolean isReconciled(HostedGroup group) {
        Manifest.Group wanted = manifests.current().groups().get(group.name());
        List<GroupHandle.Member> members = group.raft().members();
        return wanted != null
                && members.size() == wanted.members().size()
                && members.stream()
                        .allMatch(member ->
                                nodeIds(member.listener() ? wanted.listeners() : wanted.voters())
                                        .contains(member.nodeId()));
    }

    private static List<String> nodeIds(List<Manifest.Replica> replicas) {
        return replicas.stream().map(Manifest.Replica::nodeId).toList();
    }

    private static Map<String, String> addresses(Manifest.Group members) {
        return Stream.concat(members.voters().stream(), members.listeners().stream())
                .collect(Collectors.toMap(Manifest.Replica::nodeId, Manifest.Replica::raftAddress));
    }
}
