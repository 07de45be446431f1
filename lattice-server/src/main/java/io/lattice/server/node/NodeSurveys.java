package io.lattice.server.node;

import com.google.common.collect.Maps;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.SurveyRequest;
import io.lattice.proto.recovery.TenantData;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftHost;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.SetAsideFiles;
import io.lattice.raft.member.StoppedMember;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.recovery.Fingerprints;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.raft.RepairStatus;
import io.lattice.statemachine.transfer.UserRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Describes the data of one node for `lattice recover`, whether it runs or is stopped.
record NodeSurveys(LatticeConfig config, Manifest manifest, SurveyRequest request) {
    /// How long a member may take to confirm that it is current.
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(3);

    NodeSurvey ofRunning(RaftHost host, HostedGroups groups, List<String> rivalNodes)
            throws InterruptedException {
        NodeSurvey.Builder survey =
                withoutData()
                        .setRunning(true)
                        .addAllRivalNodes(rivalNodes)
                        .putAllBackupVariables(config.backup().locationVariables());
        manifest.groups()
                .forEach((name, members) -> {
                    if (members.hasNode(survey.getNodeId())
                            && host.hasCopyOf(RaftMapping.group(config, name, members))) {
                        survey.putCopies(name, GroupCopy.newBuilder().setPending(true).build());
                    }
                });
        List<HostedGroup> open = List.copyOf(groups.withData());
        // A request without revisions only looks for the nodes.
        Map<HostedGroup, Boolean> current =
                Blocking.askAll(
                        open, group -> request.getEndsCount() == 0 || catchesUp(group.raft()));
        for (HostedGroup group : open) {
            GroupHandle raft = group.raft();
            RepairStatus damage = raft.repairStatus();
            survey.putCopies(
                    group.name(),
                    damage == null
                            ? ofRunning(group, current.getOrDefault(group, false))
                            : ofDamaged(group, damage));
        }
        return survey.build();
    }

    private static GroupCopy ofDamaged(HostedGroup group, RepairStatus damage) {
        return GroupCopy.newBuilder()
                .setPending(true)
                .setDamage("%s is damaged. %s".formatted(damage.file(), damage.detail()))
                .setRepairs(
                        damage.state() == RepairStatus.State.REPAIRING
                                || damage.state() == RepairStatus.State.FAILING)
                .setLogId(group.member().logId())
                .setIndex(group.raft().view().lastIndex())
                .build();
    }

    private static boolean catchesUp(GroupHandle raft) throws InterruptedException {
        if (!raft.knowsLeader()) {
            return false;
        }
        CompletableFuture<Boolean> current = new CompletableFuture<>();
        raft.catchUp(
                System.nanoTime() + READ_TIMEOUT.toNanos(),
                () -> current.complete(true),
                _ -> current.complete(false));
        return Blocking.await(current, Blocking.deadline(READ_TIMEOUT.plusSeconds(1)));
    }

    private GroupCopy ofRunning(HostedGroup group, boolean current) {
        GroupHandle raft = group.raft();
        try (ReadView view = raft.store().view()) {
            LogPosition end = raft.lastEntry();
            GroupCopy.Builder copy =
                    copy(group.name(), end, view, view.keyspaces())
                            .setLogId(group.member().logId())
                            .setLeads(current && raft.isReadyLeader())
                            .setStalled(!current)
                            .setCorrupt(NewCluster.isCorrupt(view, raft.view().raftId()))
                            .setUnapplied(Math.max(0, end.index() - view.appliedIndex()));
            raft.members().forEach(member -> copy.putAddresses(member.nodeId(), member.address()));
            return copy.build();
        } catch (StoreUnavailableException installingSnapshot) {
            return GroupCopy.newBuilder().setPending(true).build();
        }
    }

    /// Describes a node that waits for its peers before it starts.
    NodeSurvey ofWaiting(boolean hasData) {
        NodeSurvey.Builder survey = withoutData().setRunning(true);
        if (hasData) {
            survey.putCopies(
                    StandaloneManifest.GROUP, GroupCopy.newBuilder().setPending(true).build());
        }
        return survey.build();
    }

    /// Reads the directories of a stopped node.
    ///
    /// @param restored the directory into which the node is restored
    NodeSurvey ofStopped(Path restored, Path scratch) throws IOException {
        NodeSurvey.Builder survey = withoutData();
        for (Placement placement : Placement.withLeaving(config, manifest)) {
            GroupCopy.Builder copy = GroupCopy.newBuilder();
            try {
                StoppedMember member =
                        StoppedMember.read(
                                RaftMapping.node(config),
                                RaftMapping.group(config, placement),
                                scratch.resolve("member"),
                                (state, raftId) ->
                                        copy.mergeFrom(
                                                copy(
                                                                placement.group(),
                                                                state.end(),
                                                                state.view(),
                                                                state.committed())
                                                        .setCorrupt(
                                                                NewCluster.isCorrupt(
                                                                        state.view(), raftId))
                                                        .build()));
                if (member != null) {
                    StoppedMember.Damage damage = member.damage();
                    if (damage != null) {
                        copy.setDamage(damage.finding())
                                .setTruncated(damage.inLog())
                                .setRepairs(damage.mayRepair() && config.raft().selfRepair())
                                .setIndex(Math.max(copy.getIndex(), member.lastIndex()));
                    }
                    survey.putCopies(
                            placement.group(),
                            copy.setPending(member.pending())
                                    .setLogId(member.logId())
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

    private NodeSurvey.Builder withoutData() {
        SetAsideFiles aside = new SetAsideFiles(config.paths().dataDir(), config.paths().walDir());
        return NodeSurvey.newBuilder()
                .setSetAside(aside.exist() ? aside.toString() : "")
                .setNodeId(config.cluster().nodeId())
                .setRaftAddress(config.cluster().raftAddress().toString())
                .setDataDir(config.paths().dataDir().toAbsolutePath().toString())
                .setWalDir(config.paths().walDir().toAbsolutePath().toString())
                .putAllGroups(Maps.transformEntries(manifest.groups(), this::layout));
    }

    /// Returns the members that a forced recovery on this node would expect.
    private GroupLayout layout(String name, Manifest.Group known) {
        Manifest.Group group =
                Placement.isAgreed(config, name) && config.cluster().join().isEmpty()
                        ? AgreedManifest.readdressed(config, known)
                        : known;
        GroupLayout.Builder layout = GroupLayout.newBuilder();
        group.members().forEach(node -> layout.putAddresses(node.nodeId(), node.raftAddress()));
        group.voters().forEach(node -> layout.addVoters(node.nodeId()));
        return layout.build();
    }

    /// Describes the keyspaces that the manifest places in a group.
    private GroupCopy.Builder copy(
            String group, LogPosition end, ReadView view, Keyspaces committed) {
        Map<String, Integer> keyspaces =
                new HashMap<>(
                        Maps.transformValues(
                                Maps.filterValues(
                                        manifest.tenants(), tenant -> tenant.group().equals(group)),
                                Manifest.Tenant::keyspace));
        if (group.equals(StandaloneManifest.GROUP)) {
            keyspaces.put(StandaloneManifest.CATALOG, StandaloneManifest.CATALOG_KEYSPACE);
        }
        GroupCopy.Builder copy = GroupCopy.newBuilder().setTerm(end.term()).setIndex(end.index());
        keyspaces.forEach((name, id) -> {
            Keyspace state = view.keyspaces().get(id);
            long committedRevision = committed.get(id).revision();
            Set<Long> ends = new LinkedHashSet<>(List.of(state.revision(), committedRevision));
            ends.addAll(
                    request.getEndsOrDefault(name, SurveyRequest.Revisions.getDefaultInstance())
                            .getRevisionsList());
            copy.putTenants(
                    name,
                    data(state)
                            .setUncommittedRevisions(
                                    Math.max(0, state.revision() - committedRevision))
                            .putAllFingerprints(Fingerprints.read(view, id, ends, keyspaces.size()))
                            .build());
        });
        return copy;
    }

    private static TenantData.Builder data(Keyspace state) {
        TenantData.Builder data =
                TenantData.newBuilder()
                        .setRevision(state.revision())
                        .setWrittenSecond(state.markedSecond())
                        .setUsersHash(
                                state.auth() == AuthState.EMPTY
                                        ? 0
                                        : Fingerprints.hash(UserRecords.record(state.auth())))
                        .setBackup(state.backup())
                        .setResidence(state.residence().toBuilder().clearAdoption());
        return state.hasUnsavedUsers() ? data : data.setUsersSequence(state.backup().getSequence());
    }
}
