package io.lattice.server.node;

import com.google.common.collect.Maps;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.TenantData;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.StoppedMember;
import io.lattice.server.catalog.CatalogManifest;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.raft.OfflineState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntFunction;

/// Describes the data of one node for `lattice recover`, whether it runs or is stopped.
public final class NodeSurveys {
    private NodeSurveys() {}

    static NodeSurvey ofRunning(
            LatticeConfig config,
            NodeSettings node,
            ManifestSource manifests,
            HostedGroups groups) {
        Manifest manifest = manifests.current();
        NodeSurvey.Builder survey = withoutData(config, manifest).setRunning(true);
        manifest.groups()
                .forEach((name, members) -> {
                    if (members.hasNode(survey.getNodeId())
                            && RaftMapping.group(config, name, members).hasStateOn(node)) {
                        survey.putCopies(name, GroupCopy.newBuilder().setPending(true).build());
                    }
                });
        for (HostedGroup group : groups.all()) {
            GroupHandle raft = group.raft();
            GroupCopy.Builder copy =
                    copy(manifest, group.name(), raft.lastEntry(), raft::keyspace)
                            .setLogId(group.member().logId())
                            .setLeads(raft.isReadyLeader());
            raft.members().forEach(member -> copy.putAddresses(member.nodeId(), member.address()));
            survey.putCopies(group.name(), copy.build());
            if (raft.health().isDamaged()) {
                survey.removeCopies(group.name())
                        .setDamage("its store of group %s is damaged".formatted(group.name()));
            }
        }
        if (manifests instanceof CatalogManifest own) {
            survey.addAllRivalNodes(own.rivalNodes());
        }
        return survey.build();
    }

    static NodeSurvey ofStopped(
            LatticeConfig config, Manifest manifest, Path restored, Path scratch)
            throws IOException {
        NodeSurvey.Builder survey = withoutData(config, manifest);
        NodeSettings node = RaftMapping.node(config);
        for (Placement placement : Placement.of(config, manifest)) {
            try {
                StoppedMember member =
                        StoppedMember.read(
                                node,
                                RaftMapping.group(config, placement),
                                scratch.resolve("member"));
                if (member != null) {
                    GroupCopy.Builder copy =
                            member.state() instanceof OfflineState.Replayed(var end, var keyspaces)
                                    ? copy(manifest, placement.group(), end, keyspaces::get)
                                    : GroupCopy.newBuilder().setPending(true);
                    survey.putCopies(
                            placement.group(),
                            copy.setLogId(member.logId())
                                    .putAllAddresses(member.addresses())
                                    .build());
                }
            } catch (DirectoryException e) {
                survey.setDamage(String.valueOf(e.getMessage()));
            }
        }
        // A restored node has no copy of the catalog yet, so only the folders name its groups.
        RestoredState.groupsIn(restored, StandaloneManifest.GROUP)
                .forEach(name ->
                        survey.putCopies(name, GroupCopy.newBuilder().setPending(true).build()));
        return survey.build();
    }

    private static NodeSurvey.Builder withoutData(LatticeConfig config, Manifest manifest) {
        return NodeSurvey.newBuilder()
                .setNodeId(config.cluster().nodeId())
                .setRaftAddress(config.cluster().raftAddress().toString())
                .setDataDir(config.paths().dataDir().toAbsolutePath().toString())
                .setWalDir(config.paths().walDir().toAbsolutePath().toString())
                .putAllGroups(Maps.transformValues(manifest.groups(), NodeSurveys::layout));
    }

    private static GroupLayout layout(Manifest.Group group) {
        GroupLayout.Builder layout = GroupLayout.newBuilder();
        group.members().forEach(node -> layout.putAddresses(node.nodeId(), node.raftAddress()));
        group.voters().forEach(node -> layout.addVoters(node.nodeId()));
        return layout.build();
    }

    /// Describes the keyspaces that a manifest places in a group.
    public static GroupCopy.Builder copy(
            Manifest manifest, String group, LogPosition end, IntFunction<Keyspace> keyspaces) {
        GroupCopy.Builder copy = GroupCopy.newBuilder().setTerm(end.term()).setIndex(end.index());
        manifest.tenants()
                .forEach((name, tenant) -> {
                    if (tenant.group().equals(group)) {
                        copy.putTenants(name, data(keyspaces.apply(tenant.keyspace())));
                    }
                });
        if (group.equals(StandaloneManifest.GROUP)) {
            copy.putTenants(
                    StandaloneManifest.CATALOG,
                    data(keyspaces.apply(StandaloneManifest.CATALOG_KEYSPACE)));
        }
        return copy;
    }

    private static TenantData data(Keyspace state) {
        return TenantData.newBuilder()
                .setRevision(state.revision())
                .setBackup(state.backup())
                .setResidence(state.residence().toBuilder().clearAdoption())
                .build();
    }
}
