package io.lattice.server.node;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.gateway.groups.MemberChoice;
import io.lattice.gateway.inspect.ViewExchange;
import io.lattice.gateway.security.NodeTls;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.NameRecord;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.peer.ViewReply;
import io.lattice.proto.peer.ViewRequest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupMember;
import io.lattice.raft.NodeChannels;
import io.lattice.raft.RaftHost;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.admin.AdminParts;
import io.lattice.server.admin.BackupHandlers;
import io.lattice.server.admin.TenantDirectory;
import io.lattice.server.adoption.AdoptionHandlers;
import io.lattice.server.adoption.AdoptionResources;
import io.lattice.server.catalog.ConfiguredClosing;
import io.lattice.server.catalog.FollowedCatalog;
import io.lattice.server.catalog.IdentityExchange;
import io.lattice.server.catalog.LifeKeeper;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.OwnCatalog;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.catalog.RememberedRevocations;
import io.lattice.server.catalog.SavedAccessLoader;
import io.lattice.server.catalog.SeenIdentities;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.catalog.StaleCopies;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.AccessEdits;
import io.lattice.server.placement.ClientSearch;
import io.lattice.server.placement.ClosingPreview;
import io.lattice.server.placement.ClusterCatalog;
import io.lattice.server.placement.GroupMoves;
import io.lattice.server.placement.SavedTenants;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Wires the parts with which a node reaches beyond its own Raft groups: the connections to the other
/// nodes, the services that it offers them, the catalog with its tenants, and automatic balancing.
/// An instance is started once. Closing it again has no effect.
final class ClusterAccess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterAccess.class);
    private static final Duration BALANCE_PAUSE = Duration.ofSeconds(5);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

    private final LatticeConfig config;
    private final Manifests manifests;
    private final LiveTenants tenants;
    private final SeenIdentities seen;
    private final SeenNames seenNames;
    private final ConfiguredClosing closing;
    private final IdentityExchange exchange;
    private final NodeIntroductions introductions;
    private final RememberedRevocations revocations;
    private final ClusterLife life;
    private final LifeKeeper lifeKeeper;
    private final CopyGuard copyGuard;
    private final @Nullable PeerTls tls;
    private final NodeChannels channels;
    private final MemberChoice members;
    private final GroupsService service = new GroupsService(this::served);
    private final GroupClient client;
    private final FollowedCatalog followed;
    private final ClusterCatalog catalog;
    private final AdminParts parts;
    private final @Nullable StaleCopies staleCopies;
    private final @Nullable SavedAccessLoader savedAccess;
    private final SpareRestores spareRestores;
    private final PeriodicTask balancing =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-balance"),
                    () -> BALANCE_PAUSE,
                    this::balance,
                    e ->
                            LOG.warn(
                                    "automatic balancing of tenants failed; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                                    e));

    /// The groups of this node. There are none until [#offer].
    private volatile @Nullable HostedGroups groups;

    /// Null until the node serves clients.
    private volatile @Nullable ViewExchange views;

    private volatile @Nullable TenantAdmission clients;

    /// Creates the parts, without opening a connection or starting a thread.
    ///
    /// @throws IOException if a file in the data directory is damaged, or the configuration would open a closed node
    ClusterAccess(
            LatticeConfig config,
            Manifests manifests,
            ClusterLife life,
            @Nullable NodeTls peerTls,
            SavedTenants savedTenants)
            throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        Path dataDir = config.paths().dataDir();
        String defaultTenant = config.tenants().defaultTenant();
        this.config = config;
        this.manifests = manifests;
        this.closing = new ConfiguredClosing(config);
        closing.requireKept(manifests.source().current().access());
        this.seen =
                new SeenIdentities(
                        dataDir, manifests.source(), Set.copyOf(config.admin().identities()));
        this.seenNames = new SeenNames(dataDir, defaultTenant);
        this.tenants = new LiveTenants(() -> seenNames.update(seen.update()), defaultTenant);
        NodeIdentities nodes =
                new NodeIdentities(
                        tenants,
                        ClientPortMapping.administration(config),
                        peerTls == null ? null : peerTls.connections());
        this.tls = RaftMapping.guardedTls(cluster, peerTls, nodes);
        this.life = life;
        this.channels = new NodeChannels(Placement.clusterId(cluster.name()), life, tls);
        this.members = new MemberChoice(cluster.nodeId(), manifests.source(), channels);
        this.client = new GroupClient(members, service, life);
        this.lifeKeeper =
                new LifeKeeper(cluster.nodeId(), dataDir, life, manifests.source(), client);
        this.copyGuard = new CopyGuard(config, manifests.source(), channels, client);
        this.exchange = new IdentityExchange(cluster.nodeId(), seen, seenNames, tenants, client);
        this.followed =
                manifests.connect(
                        cluster.nodeId(),
                        lifeKeeper,
                        client,
                        () -> served(StandaloneManifest.GROUP));
        this.catalog =
                new ClusterCatalog(
                        followed,
                        client,
                        new AccessEdits(tenants, nodes, defaultTenant),
                        seenNames);
        this.staleCopies =
                followed instanceof OwnCatalog own
                        ? new StaleCopies(dataDir, own.manifest(), own::tryRead, client)
                        : null;
        this.savedAccess =
                followed instanceof OwnCatalog own && !config.grpc().insecure()
                        ? new SavedAccessLoader(own.manifest(), savedTenants, life, dataDir)
                        : null;
        this.spareRestores =
                new SpareRestores(cluster.nodeId(), dataDir, manifests.source(), client);
        this.parts = createAdminParts(savedTenants);
        this.revocations = new RememberedRevocations(manifests.source(), tenants, parts.access());
        this.introductions =
                new NodeIntroductions(
                        nodes, manifests.source(), client, () -> served(StandaloneManifest.GROUP));
        addHandlers();
    }

    private AdminParts createAdminParts(SavedTenants savedTenants) {
        TenantDirectory directory =
                new TenantDirectory(
                        tenants,
                        this::served,
                        () -> manifests instanceof OwnManifests own && own.source().hasCatalog(),
                        (group, data) -> withholds(group, data) || awaitsRebuild(data));
        return AdminParts.of(
                directory,
                client,
                BackupHandlers.addTo(
                        service, directory, Objects.toString(config.backup().to(), ""), life),
                catalog,
                savedTenants,
                config.tenants().defaultTenant());
    }

    private void addHandlers() {
        GroupHandlers.addTo(service, this::isUncompared);
        followed.addTo(service);
        service.handle(GroupsGrpc.getIntroduceMethod(), (_, _) -> introductions.own());
        service.handle(GroupsGrpc.getRecallMethod(), this::greet);
        service.handle(
                GroupsGrpc.getPreviewClosingMethod(),
                (request, _) -> ClosingPreview.ofNode(clients, request));
        service.handle(
                GroupsGrpc.getFindClientMethod(),
                (request, _) -> ClientSearch.ofNode(clients, request));
        service.handle(GroupsGrpc.getViewMethod(), (request, _) -> view(request));
        service.handle(
                GroupsGrpc.getGreetMethod(),
                (request, deadline) ->
                        greet(request.toBuilder().clearRemembered().build(), deadline));
    }

    /// Serves the calls about adoptions. This must precede [#offer].
    void offerAdoptions(AdoptionResources resources) {
        new AdoptionHandlers(parts.directory(), resources).addTo(service);
    }

    /// Serves the leaders' questions about this node's backup. This must precede [#offer].
    void offerBackup(BackupPeers peers) {
        peers.connect(service, client);
    }

    /// Lets other nodes describe this one to their clients.
    void offerViews(ViewExchange offered, TenantAdmission admission) {
        clients = admission;
        views = offered;
    }

    private ViewReply view(ViewRequest request) throws InterruptedException {
        ViewExchange offered = views;
        if (offered == null) {
            throw Status.UNAVAILABLE
                    .withDescription("lattice: the node is starting. Try again in a moment.")
                    .asRuntimeException();
        }
        return offered.serve(request);
    }

    /// Waits until the cluster has added this node, if the node is outside the first group of a cluster
    /// without a control plane.
    void awaitListed() throws InterruptedException {
        LatticeConfig.Cluster cluster = config.cluster();
        if (followed instanceof OwnCatalog own && !cluster.join().isEmpty()) {
            own.awaitListed(cluster.raftAddress().toString());
            tenants.refresh();
        }
    }

    private @Nullable GroupHandle served(String group) {
        HostedGroups hosted = groups;
        return hosted == null ? null : hosted.handle(group);
    }

    private NodeState greet(GreetRequest request, Deadline deadline) throws InterruptedException {
        if (request.getRefresh()) {
            followed.refresh(deadline);
        }
        String nodeId = config.cluster().nodeId();
        long hosted =
                manifests.source().current().groups().values().stream()
                        .filter(group -> group.hasNode(nodeId))
                        .count();
        return lifeKeeper
                .describe(request, copyGuard.describe(request, NodeState.newBuilder()))
                .setNodeId(nodeId)
                .setUnconfirmed(manifests.isUnconfirmed())
                .setRemembered(
                        request.getRemembered()
                                ? seen.undocumented()
                                : AccessDocument.getDefaultInstance())
                .addAllFormerTenants(
                        request.getRemembered()
                                ? seenNames.gone(NameRecord.Kind.TENANT)
                                : List.of())
                .setReachesGroup(reaches(request.getProbedGroup()))
                .setFeatureLevel(FeatureLevel.own())
                .setHeldBelowIdentities(config.admin().allowedLevel() < FeatureLevel.IDENTITIES)
                .setAllowedLevel(Math.min(config.admin().allowedLevel(), FeatureLevel.own()))
                .setIntroduces(true)
                .setFreeBytes(config.paths().dataDir().toFile().getUsableSpace())
                .setFreeGroups(Math.toIntExact(config.limits().groupsMax() - hosted))
                .addAllClientUrls(
                        config.cluster().clientUrls().stream().map(URI::toString).toList())
                .build();
    }

    /// Returns whether a member of a group responds.
    boolean reaches(String group) throws InterruptedException {
        return !group.isEmpty()
                && !Blocking.askAll(
                                Set.of(group),
                                name -> client.describe(name, List.of(), PROBE_TIMEOUT))
                        .isEmpty();
    }

    private boolean isUncompared(String group) {
        return staleCopies != null && staleCopies.isUncompared(group);
    }

    /// Returns whether another group may have superseded a group's copy of a tenant.
    boolean withholds(String group, Keyspace copy) {
        return staleCopies != null && staleCopies.withholds(group, copy);
    }

    /// Returns whether a tenant's backup must not begin yet. Under a superseded catalog, its timeline could make a
    /// former owner's data, or a catalog without the latest revocations, the newest.
    private boolean awaitsRebuild(Keyspace data) {
        return manifests instanceof OwnManifests own
                && data.backup().getTimeline().isEmpty()
                && own.source().isSuperseded();
    }

    /// Returns the groups whose silence keeps this node from serving a group.
    Set<String> awaitedBy(String group) {
        return staleCopies == null ? Set.of() : staleCopies.awaitedBy(group);
    }

    SeenNames formerNames() {
        return seenNames;
    }

    /// Lets other nodes reach this node's groups, as each of them becomes ready.
    void offer(RaftHost host, HostedGroups hosted) {
        groups = hosted;
        service.handle(
                GroupsGrpc.getSurveyMethod(),
                (request, _) ->
                        new NodeSurveys(config, manifests.source().current(), request)
                                .ofRunning(
                                        host,
                                        hosted,
                                        manifests instanceof OwnManifests own
                                                ? own.source().rivalNodes()
                                                : List.of()));
        host.serve(service.bindService(), life);
        introductions.start();
    }

    /// Waits until no other machine has this node's place. The first group's members agree on their
    /// addresses themselves, so only a copy of their directories has to wait.
    void awaitOwnPlace() throws IOException, InterruptedException {
        if (manifests.agreed() == null) {
            copyGuard.awaitOwnAddress(() -> followed instanceof OwnCatalog own && own.tryRead());
        } else {
            copyGuard.awaitNoOriginal();
        }
    }

    /// Waits until this node may found or join a group of which it has no log.
    void awaitEntry(String group) throws InterruptedException {
        if (!group.equals(lifeKeeper.firstGroup())) {
            copyGuard.awaitOwnMembers(group);
        }
    }

    /// Records that this node has opened its member of a group.
    void noteOpen(Placement placement, GroupMember member) {
        if (staleCopies != null) {
            staleCopies.noteLog(placement.group(), member.logId());
        }
        lifeKeeper.noteLog(
                placement.group(),
                member.logId(),
                RaftMapping.clusterId(config, placement, member));
    }

    /// Starts to follow the catalog and to balance. The node's first groups must be open.
    ///
    /// @throws IOException if this version cannot read the catalog
    void start() throws IOException, InterruptedException {
        followed.start();
        GroupHandle first = served(StandaloneManifest.GROUP);
        if (savedAccess != null && first != null) {
            savedAccess.start(first);
        }
        tenants.refresh();
        if (staleCopies != null) {
            staleCopies.start();
        }
        lifeKeeper.start();
        spareRestores.start();
        closing.record();
        seen.startSaving();
        seenNames.startSaving();
        if (!config.grpc().insecure()) {
            exchange.start();
            revocations.start();
        }
        if (config.admin().balances()) {
            balancing.start();
        }
    }

    private void balance() throws InterruptedException {
        Set<String> names = manifests.source().current().groups().keySet();
        GroupHandle first = served(lifeKeeper.firstGroup());
        if (names.size() > 1 && first != null && first.view().isReadyLeader()) {
            parts.balancer().step();
        }
    }

    /// Returns whether the manifest was confirmed recently enough to take members out of a group.
    boolean isFresh() {
        return followed.isFresh();
    }

    /// Returns whether this node's copy of the catalog is recent enough to decide on a call.
    boolean isDecidable(Admitted call) {
        return call.client().kind() == Client.Kind.INSECURE
                || followed.isCurrent(call.administersUnlisted(tenants.get()));
    }

    LiveTenants tenants() {
        return tenants;
    }

    /// Returns the TLS settings between the nodes, or null for plain text.
    @Nullable PeerTls tls() {
        return tls;
    }

    MemberChoice members() {
        return members;
    }

    AdminParts adminParts() {
        return parts;
    }

    /// Creates the mover of one of this node's groups.
    ///
    /// @param overQuota tests whether a keyspace stores more than its quota
    GroupMoves movesOf(String name, GroupHandle group, IntPredicate overQuota) {
        return new GroupMoves(
                new GroupMoves.Source(name, group, client, catalog, overQuota),
                manifests.source(),
                tenants);
    }

    @Override
    public void close() {
        balancing.stop();
        if (staleCopies != null) {
            staleCopies.close();
        }
        if (savedAccess != null) {
            savedAccess.close();
        }
        lifeKeeper.close();
        spareRestores.close();
        exchange.close();
        introductions.close();
        revocations.close();
        followed.stop();
        channels.close();
    }
}
