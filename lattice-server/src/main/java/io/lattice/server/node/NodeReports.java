package io.lattice.server.node;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.ClientRestrictions;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.inspect.ViewExchange;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
import io.lattice.proto.inspect.TenantReport;
import io.lattice.proto.inspect.UnstartedMember;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import io.lattice.proto.peer.NameRecord;
import io.lattice.proto.peer.Sickness;
import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.health.GroupHealth;
import io.lattice.raft.peer.MemberCondition;
import io.lattice.server.admin.AdminParts;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.adoption.AdoptionVerdict;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BackupState;
import io.lattice.server.observability.BuildVersion;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.DamagedFileException;
import java.io.File;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Describes this node for `lattice status`, `lattice top` and the console. It probes the other nodes
/// when it is asked, so the report is current also without telemetry. The methods block. Thread-safe.
final class NodeReports implements ViewExchange.Source {
    private static final Logger LOG = LoggerFactory.getLogger(NodeReports.class);

    /// How long a report waits for other nodes.
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    /// How long a response waits for results that need no other node.
    private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(5);

    private static final int TENANTS_MAX = 1_000;
    private static final int MISSING_TENANTS_MAX = 10;
    private static final int TENANT_PROBLEMS_MAX = 100;

    private final LatticeConfig config;
    private final HostedGroups groups;
    private final Manifests manifests;
    private final ClusterAccess access;
    private final AdminParts parts;
    private final NodeObserver observer;
    private final VitalsMeter vitals;
    private final Pool leases;

    NodeReports(
            LatticeConfig config,
            HostedGroups groups,
            Manifests manifests,
            ClusterAccess access,
            NodeObserver observer,
            VitalsMeter vitals,
            Pool leases) {
        this.leases = leases;
        this.vitals = vitals;
        this.config = config;
        this.groups = groups;
        this.manifests = manifests;
        this.access = access;
        this.parts = access.adminParts();
        this.observer = observer;
    }

    @Override
    public WatchersResponse watchers(Tenant tenant, WatchersRequest request)
            throws InterruptedException {
        WatchersResponse.Builder response = WatchersResponse.newBuilder();
        for (HostedGroup group : groups.served()) {
            if (group.name().equals(tenant.group())) {
                response =
                        Blocking.await(
                                group.api().watches().describe(tenant.keyspace(), request),
                                Blocking.deadline(LOCAL_TIMEOUT));
            }
        }
        return response.setNode(config.cluster().nodeId()).build();
    }

    @Override
    public NodeReport report(Viewer viewer, NodeReportRequest request) throws InterruptedException {
        NodeReport.Builder report =
                NodeReport.newBuilder()
                        .setCluster(config.cluster().name())
                        .setNode(config.cluster().nodeId())
                        .setLife(parts.groups().life().id())
                        .setVersion(BuildVersion.lattice())
                        .setTenant(viewer.tenant().name())
                        .setManifestState(manifests.source().state().toString())
                        .setManifestRefused(manifests.isRefusing());
        List<Probe> probes =
                groups.all().stream()
                        .filter(group ->
                                viewer.isAdministrator()
                                        || group.name().equals(viewer.tenant().group()))
                        .map(Probe::start)
                        .toList();
        addTenants(report, viewer);
        report.setVitals(
                vitals.report(viewer, probes.stream().map(probe -> probe.group().raft()).toList()));
        if (config.admin().allowedLevel() < FeatureLevel.own()) {
            report.setHeldLevel(config.admin().allowedLevel());
        }
        if (manifests instanceof OwnManifests own) {
            report.addAllCatalogRivals(own.source().rivalNodes());
        }
        report.addAllAccessProblems(
                AccessProblems.of(config, manifests, access.tenants().get(), viewer));
        if (viewer.isAdministrator()) {
            report.setOpenToUnlisted(isOpenToUnlisted())
                    .addAllRestrictedClients(
                            ClientRestrictions.describe(
                                    access.tenants().get().access().restrictions()))
                    .setBackupTo(Objects.toString(config.backup().to(), ""));
            for (NameRecord removed : access.formerNames().gone(NameRecord.Kind.GROUP)) {
                removed.getHoldersList()
                        .forEach(node -> report.putRemovedGroups(node, removed.getName()));
            }
            File data = config.paths().dataDir().toFile();
            report.setDiskBytes(data.getTotalSpace()).setFreeBytes(data.getUsableSpace());
        }
        Manifest manifest = manifests.source().current();
        if (request.getAllNodes()) {
            Set<String> ownGroups = new HashSet<>();
            Set<String> ownNodes = new HashSet<>(Set.of(report.getNode()));
            for (Probe probe : probes) {
                ownGroups.add(probe.group().name());
                probe.members().forEach(member -> ownNodes.add(member.nodeId()));
            }
            new RemoteReports(manifest, parts.groups(), PROBE_TIMEOUT)
                    .addTo(report, viewer, ownGroups, ownNodes);
        }
        for (Probe probe : probes) {
            GroupReport group = group(probe);
            report.addGroups(group);
            access.awaitedBy(group.getName()).stream()
                    .findFirst()
                    .ifPresent(other -> report.putAwaitedGroups(group.getName(), other));
            if (group.getConfirmed()) {
                addMissingTenants(report, viewer, probe.group(), manifest);
            }
        }
        if (request.getAllNodes() && viewer.isAdministrator()) {
            addTenantProblems(report, manifest);
        }
        return report.setClusterNodes(manifest.nodes().size()).build();
    }

    private void addTenantProblems(NodeReport.Builder report, Manifest manifest)
            throws InterruptedException {
        Set<String> confirmed =
                Stream.concat(report.getGroupsList().stream(), report.getOtherGroupsList().stream())
                        .filter(GroupReport::getConfirmed)
                        .map(GroupReport::getName)
                        .collect(Collectors.toSet());
        parts.listing().problems(manifest, confirmed).stream()
                .limit(TENANT_PROBLEMS_MAX)
                .forEach(report::addTenantProblems);
    }

    /// Returns whether the cluster should be closed. One that is used as a single etcd need not be.
    private boolean isOpenToUnlisted() {
        Manifest manifest = manifests.source().current();
        return !config.grpc().insecure()
                && config.grpc().clientCertificates() != LatticeConfig.ClientCertificates.NONE
                && config.tenants().defaultTenantOpen()
                && manifest.access().administrators().isEmpty()
                && (manifest.tenants().size() > 1
                        || parts.directory().hosted().stream()
                                .anyMatch(NodeReports::holdsManifest));
    }

    /// Returns whether a tenant serves as the control plane of another cluster.
    private static boolean holdsManifest(HostedTenant hosted) {
        int keyspace = hosted.tenant().keyspace();
        KeyRange documents =
                KeyRange.of(
                        keyspace,
                        ByteString.copyFromUtf8(ManifestDocuments.PREFIX),
                        ByteString.copyFromUtf8(ManifestDocuments.PREFIX + "~"));
        try (ReadView view = hosted.group().store().view()) {
            return view.knowsCounts()
                    && view.keyspace(keyspace).count(documents, view.revision(keyspace)) > 0;
        } catch (StoreUnavailableException | DamagedFileException e) {
            LOG.debug("the store cannot be read", e);
            return false;
        }
    }

    /// Names the tenants that belong in a group, but that its log knows nothing of.
    private static void addMissingTenants(
            NodeReport.Builder report, Viewer viewer, HostedGroup group, Manifest manifest) {
        manifest.tenants()
                .forEach((name, tenant) -> {
                    if (tenant.group().equals(group.name())
                            && tenant.service().active()
                            && tenant.stay().since() > 0
                            && (viewer.isAdministrator() || name.equals(viewer.tenant().name()))
                            && report.getMissingTenantsCount() < MISSING_TENANTS_MAX) {
                        Keyspace state = group.raft().keyspace(tenant.keyspace());
                        if (state.isUnused()
                                && state.residence().equals(Residence.getDefaultInstance())) {
                            report.addMissingTenants(name);
                        }
                    }
                });
    }

    /// The questions about one group that are in flight.
    ///
    /// @param conditions by the members' Raft identities
    /// @param confirmed whether a majority confirms the leader
    private record Probe(
            HostedGroup group,
            List<GroupHandle.Member> members,
            Future<Map<String, MemberCondition>> conditions,
            Future<Boolean> confirmed) {
        static Probe start(HostedGroup group) {
            GroupHandle raft = group.raft();
            List<GroupHandle.Member> members = raft.latestMembers();
            CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
            raft.readIndex()
                    .await(
                            System.nanoTime() + PROBE_TIMEOUT.toNanos(),
                            () -> confirmed.complete(true),
                            _ -> confirmed.complete(false));
            return new Probe(
                    group,
                    members,
                    raft.peers()
                            .conditions(
                                    members.stream().map(GroupHandle.Member::raftId).toList(),
                                    PROBE_TIMEOUT.toNanos()),
                    confirmed);
        }
    }

    private GroupReport group(Probe probe) throws InterruptedException {
        Deadline deadline = Blocking.deadline(LOCAL_TIMEOUT);
        Map<String, MemberCondition> conditions = Blocking.await(probe.conditions(), deadline);
        GroupReport.Builder report =
                GroupReport.newBuilder().setConfirmed(Blocking.await(probe.confirmed(), deadline));
        GroupHandle raft = probe.group().raft();
        String leader = raft.view().leader();
        Map<String, PublishMember> published = published(raft);
        for (GroupHandle.Member member : probe.members()) {
            MemberCondition condition =
                    conditions.getOrDefault(member.raftId(), MemberCondition.SILENT);
            boolean responds = condition.responds();
            MemberReport.Builder listed =
                    report.addMembersBuilder()
                            .setNode(member.nodeId())
                            .addAllClientUrls(
                                    published
                                            .getOrDefault(
                                                    member.nodeId(),
                                                    PublishMember.getDefaultInstance())
                                            .getClientUrlsList())
                            .setListener(member.listener())
                            .setResponds(responds)
                            .setWithheld(responds && !condition.votes())
                            .setDamaged(condition.isDamaged())
                            .setSilentSeconds(
                                    responds ? 0 : observer.silence(member.raftId()).toSeconds());
            raft.health()
                    .sickness(member.raftId())
                    .ifPresent(sickness ->
                            listed.setSicknessCause(
                                            sickness.getCause().name().toLowerCase(Locale.ROOT))
                                    .setSickness(GroupHealth.describe(sickness))
                                    .setRepair(
                                            sickness.getRepair() == Sickness.Repair.NONE
                                                    ? ""
                                                    : sickness.getRepair()
                                                            .name()
                                                            .toLowerCase(Locale.ROOT)));
            Long lag = raft.metrics().lagEntries(member.raftId());
            // A member that has acknowledged nothing to this leader seems to lack the whole log.
            if (lag != null
                    && (lag <= raft.view().appliedIndex()
                            || (responds && listed.getSickness().isEmpty()))) {
                listed.setLagEntries(lag);
            }
        }
        raft.lastRepair()
                .ifPresent(at ->
                        report.setRepairedSeconds(
                                Math.max(0, Duration.between(at, Instant.now()).toSeconds())));
        return report.setName(probe.group().name())
                .addAllUnstartedMembers(unstartedMembers(raft.agreedMembers(), probe.members()))
                .setLeader(leader == null ? "" : GroupHandle.Member.nodeOf(leader))
                .setVoters(raft.voterCount())
                .setTerm(raft.view().term())
                .setFeatureLevel(raft.featureLevel())
                .setAppliedIndex(raft.view().appliedIndex())
                .setDurability(probe.group().member().durability().name().toLowerCase(Locale.ROOT))
                .build();
    }

    private static List<UnstartedMember> unstartedMembers(
            AgreedMembers agreed, List<GroupHandle.Member> joined) {
        return agreed.vacant().stream()
                .filter(added -> joined.stream().noneMatch(member -> member.takes(added, agreed)))
                .map(added ->
                        UnstartedMember.newBuilder()
                                .setId(added.getId())
                                .addAllPeerUrls(added.getPeerUrlsList())
                                .build())
                .toList();
    }

    private static Map<String, PublishMember> published(GroupHandle raft) {
        try (ReadView view = raft.store().view()) {
            return view.members();
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return Map.of();
        }
    }

    private void addTenants(NodeReport.Builder report, Viewer viewer) {
        String own = viewer.tenant().name();
        List<TenantReport> tenants = new ArrayList<>();
        for (HostedTenant hosted : parts.directory().hosted()) {
            try {
                if (viewer.isAdministrator() || hosted.tenant().name().equals(own)) {
                    tenants.add(tenant(hosted));
                }
            } catch (StoreUnavailableException e) {
                LOG.debug("a snapshot is being installed", e);
            }
        }
        tenants.sort(
                Comparator.comparing((TenantReport tenant) -> !tenant.getName().equals(own))
                        .thenComparing(tenant -> !needsWatching(tenant)));
        int listed = Math.min(tenants.size(), TENANTS_MAX);
        report.addAllTenants(tenants.subList(0, listed)).setMoreTenants(tenants.size() - listed);
    }

    /// Returns whether a tenant must be among the listed ones, so that the verdict can consider it.
    private static boolean needsWatching(TenantReport tenant) {
        TenantBackup.State backup = tenant.getBackup().getState();
        return tenant.getAlarmsCount() > 0
                || tenant.hasGapSeconds()
                || tenant.getFollowing()
                || tenant.getCancelled()
                || (tenant.getQuotaBytes() > 0
                        && 2 * tenant.getStoredBytes() > tenant.getQuotaBytes())
                || tenant.getBackup().getLagSeconds() > tenant.getBackup().getIntervalSeconds()
                || backup == TenantBackup.State.NO_BASE
                || backup == TenantBackup.State.FAILING
                || backup == TenantBackup.State.ARRIVING;
    }

    /// A new group takes a moment to raise its feature level, and has nothing to back up meanwhile.
    private static TenantBackup.State shownState(TenantBackup.State state, HostedTenant hosted) {
        return state == TenantBackup.State.WAITING_FOR_UPGRADE && hosted.state().isUnused()
                ? TenantBackup.State.EMPTY
                : state;
    }

    private TenantReport tenant(HostedTenant hosted) {
        Tenant tenant = hosted.tenant();
        int keyspace = tenant.keyspace();
        StateStore store = hosted.group().store();
        TenantReport.Builder report =
                TenantReport.newBuilder()
                        .setName(tenant.name())
                        .setGroup(tenant.group())
                        .setSuspended(!tenant.service().active())
                        .setStoredBytes(store.keyspaceBytes(keyspace, true))
                        .setQuotaBytes(tenant.quota().storedBytes())
                        .setLeases(store.leaseCount(keyspace))
                        .setLeasesMax(leases.of(keyspace).max());
        try (ReadView view = store.view()) {
            report.setRevision(view.revision(keyspace))
                    .setCompactRevision(Math.max(0, view.compactRevision(keyspace)))
                    .addAllAlarms(
                            view.alarms(keyspace).stream()
                                    .map(alarm -> alarm.getAlarm().name())
                                    .distinct()
                                    .toList());
            if (view.knowsCounts()) {
                report.setKeys(
                        view.keyspace(keyspace)
                                .count(KeyRange.all(keyspace), report.getRevision()));
            }
        } catch (DamagedFileException e) {
            LOG.debug("the keys of a damaged store are not counted", e);
        }
        AdoptionStatus adoption = AdoptionVerdict.of(tenant.name(), hosted.state());
        report.setFollowing(adoption.hasAdoption())
                .setCancelled(adoption.getClosed())
                .setFollowingFails(!adoption.getProblem().isEmpty());
        long gapSecond = hosted.state().backup().getGapSecond();
        if (gapSecond > 0) {
            report.setGapSeconds(Instant.now().getEpochSecond() - gapSecond);
        }
        switch (BackupStates.of(hosted, config.backup(), parts.backups().imports())) {
            case BackupState.On on ->
                    report.getBackupBuilder()
                            .setState(shownState(on.backup().getState(), hosted))
                            .setSavedRevision(
                                    on.backup().getRestorable()
                                            ? on.backup().getMark().getRevision()
                                            : 0)
                            .setDecision(
                                    on.backup().getMark().getUnrelated()
                                            ? on.backup().getMark().getSegmentFailure()
                                            : on.backup().getMark().getConflict())
                            .setLagSeconds(on.lagSeconds())
                            .setIntervalSeconds(on.interval().toSeconds());
            case BackupState.Arriving arriving ->
                    report.getBackupBuilder()
                            .setState(TenantBackup.State.ARRIVING)
                            .setStalledSeconds(
                                    Instant.now().getEpochSecond() - arriving.progressSecond());
            case BackupState.Off _, BackupState.Leftover _ -> report.clearBackup();
        }
        return report.build();
    }
}
