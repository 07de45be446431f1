package io.lattice.server.node;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.ClientRestrictions;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.inspect.ViewExchange;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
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
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.NodeSnapshot;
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
import java.util.HashMap;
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

/// Describes this node for `lattice status`, `lattice top` and the console. To the state from the [NodeMeter], it adds
/// probes of the other nodes when it is asked, so the report is current also without telemetry. The methods block. Thread-safe.
final class NodeReports implements ViewExchange.Source {
    private static final Logger LOG = LoggerFactory.getLogger(NodeReports.class);

    /// How long a report waits for other nodes.
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    /// How long a response waits for results that need no other node.
    private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(5);

    private static final int MISSING_TENANTS_MAX = 10;
    private static final int TENANT_PROBLEMS_MAX = 100;

    private final LatticeConfig config;
    private final HostedGroups groups;
    private final Manifests manifests;
    private final ClusterAccess access;
    private final AdminParts parts;
    private final NodeObserver observer;
    private final VitalsMeter vitals;
    private final NodeMeter meter;
    private final TenantReports tenants;

    NodeReports(
            NodeContext node,
            HostedGroups groups,
            Manifests manifests,
            NodeObserver observer,
            NodeMeter meter,
            VitalsMeter vitals) {
        this.meter = meter;
        this.tenants = new TenantReports(node, meter);
        this.vitals = vitals;
        this.config = node.config();
        this.groups = groups;
        this.manifests = manifests;
        this.access = node.access();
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
        tenants.addTo(report, viewer);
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
        NodeSnapshot.Group state = meter.group(probe.group());
        Map<String, List<String>> urls = new HashMap<>();
        state.consensus()
                .members()
                .forEach(member -> urls.put(member.nodeId(), member.clientUrls()));
        for (GroupHandle.Member member : probe.members()) {
            MemberCondition condition =
                    conditions.getOrDefault(member.raftId(), MemberCondition.SILENT);
            boolean responds = condition.responds();
            MemberReport.Builder listed =
                    report.addMembersBuilder()
                            .setNode(member.nodeId())
                            .addAllClientUrls(urls.getOrDefault(member.nodeId(), List.of()))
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
        if (state.repaired() != null) {
            report.setRepairedSeconds(
                    Math.max(0, Duration.between(state.repaired(), Instant.now()).toSeconds()));
        }
        return report.setName(state.name())
                .addAllUnstartedMembers(unstartedMembers(raft.agreedMembers(), probe.members()))
                .setLeader(Objects.requireNonNullElse(state.consensus().leader(), ""))
                .setVoters(raft.voterCount())
                .setTerm(state.consensus().term())
                .setFeatureLevel(state.featureLevel())
                .setAppliedIndex(state.consensus().log().applied())
                .setDurability(state.durability())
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
}
