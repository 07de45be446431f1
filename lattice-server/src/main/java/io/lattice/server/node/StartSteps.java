package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.auth.Passwords;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.kv.ActiveReads;
import io.lattice.gateway.routing.RelayService;
import io.lattice.gateway.rpc.CallPlaces;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.RaftHost;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.server.adoption.SourceLinks;
import io.lattice.server.backup.objects.FolderCheck;
import io.lattice.server.backup.shipping.BackupShipper;
import io.lattice.server.backup.shipping.TenantFolders;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.CertificateUses;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.SavedTenants;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.backup.UnfinishedRestore;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The steps that start a node. Each step registers what it opens with a [Rollback], so that a failed
/// start leaves no port, lock or thread behind. An instance runs once, on one thread.
final class StartSteps {
    private final OpenFiles files = OpenFiles.ofProcess();
    private final ClusterLife life = new ClusterLife();
    private final LatticeConfig config;
    private final Rollback rollback;

    StartSteps(LatticeConfig config, Rollback rollback) {
        this.config = config;
        this.rollback = rollback;
    }

    /// Takes all steps, and returns once the node serves clients.
    ///
    /// @param responses creates the budget for the responses that clients have not read yet
    NodeParts run(ClientSockets sockets, Function<Pool, ResponseMemory> responses)
            throws IOException, InterruptedException {
        UnfinishedRestore.requireNone(config.paths().dataDir(), config.paths().dataDir());
        TlsReloader certificates = rollback.add(new TlsReloader(TlsReloader.INTERVAL));
        PortTls clientTls = ClientPortMapping.tls(config, certificates);
        NodeTls peerTls = loadPeerTls(certificates);
        Manifests manifests = rollback.add(Manifests.open(config, certificates));
        checkCertificates(certificates, manifests);
        BackupPeers backupPeers = new BackupPeers(config, () -> manifests.source().current());
        BackupShipper backup = createBackup(backupPeers);
        ClusterAccess access = reachCluster(manifests, peerTls, backup);
        access.offerBackup(backupPeers);
        NodeContext node = createContext(manifests, access, responses);

        RaftHost raft = startRaft(node);
        HostedGroups groups = new HostedGroups(raft, node, manifests.agreed());
        node.adoption().scratch().deleteLeftovers();
        access.offerAdoptions(node.adoption());
        servePeers(access, raft, groups);
        // Opening the groups may take long, and liveness probes need a response in the meantime.
        NodeTelemetry telemetry =
                rollback.add(new NodeTelemetry(node, manifests, groups, certificates));
        try {
            telemetry.start(clientTls);
            openGroups(node, groups);
            followManifests(node, manifests, groups);
            Rejoining.finishLater(node, raft, groups);
            RelayService relay = serveRelay(node, raft, groups);

            sockets.bind(config.grpc());
            ClientApi clients = new ClientApi(node, groups, telemetry, clientTls);
            ClientPort clientPort = clients.serve(sockets.bound(), files);
            relay.countRequestsIn(clientPort.requestMemory());
            rollback.undoBy(clientPort::close);

            NodeParts parts =
                    new NodeParts(
                            certificates,
                            manifests,
                            backup,
                            node,
                            raft,
                            groups,
                            telemetry,
                            relay,
                            clients,
                            clientPort);
            startBackgroundWork(parts);
            return parts;
        } catch (IOException | RuntimeException e) {
            telemetry.recorder().noteFailedStart(e);
            throw e;
        }
    }

    private @Nullable NodeTls loadPeerTls(TlsReloader certificates) throws IOException {
        NodeTls tls = RaftMapping.tls(config.cluster(), certificates);
        if (tls != null && config.grpc().tlsRulesForPeers()) {
            tls.port().restrict(config.grpc().tlsProtocols(), config.grpc().cipherSuites());
        }
        return tls;
    }

    /// Only the manifest knows the peers that a first node has got since it was configured.
    private void checkCertificates(TlsReloader certificates, Manifests manifests)
            throws IOException {
        BooleanSupplier grown = () -> manifests.source().current().nodes().size() > 1;
        CertificateUses.requireUsableAmongPeers(config, grown.getAsBoolean());
        certificates.expect(() -> CertificateUses.of(config, grown.getAsBoolean()));
    }

    private @Nullable BackupShipper createBackup(BackupPeers peers)
            throws IOException, InterruptedException {
        requireWritableBackup();
        return config.backup().to() == null
                ? null
                : rollback.add(new BackupShipper(config.backup(), life, peers));
    }

    /// Refuses only a node without data. A share that is away must not keep a cluster from starting again, or from
    /// being restored. The backup's status fails in that case.
    private void requireWritableBackup() throws IOException, InterruptedException {
        Path data = config.paths().dataDir();
        if (config.backup().to() == null
                || (FileTrees.isDirectory(data)
                        && (RaftHost.nodeOf(data).isPresent()
                                || RestoredState.isAnyWaiting(data)))) {
            return;
        }
        String problem = new FolderCheck(config.backup().to()).writingProblem();
        if (!problem.isEmpty()) {
            throw new IOException("backup.to: " + problem);
        }
    }

    private ClusterAccess reachCluster(
            Manifests manifests, @Nullable NodeTls peerTls, @Nullable BackupShipper backup)
            throws IOException, InterruptedException {
        SavedTenants savedTenants = backup == null ? TenantFolders.NONE : backup.savedTenants();
        ClusterAccess access =
                rollback.add(new ClusterAccess(config, manifests, life, peerTls, savedTenants));
        access.awaitListed();
        return access;
    }

    private NodeContext createContext(
            Manifests manifests, ClusterAccess access, Function<Pool, ResponseMemory> responses) {
        NodeThreads threads = rollback.add(new NodeThreads(config));
        Pools pools = new Pools(config.limits().capacity());
        ActiveReads reads = new ActiveReads(responses.apply(pools.of(Limit.RESPONSE_BYTES)));
        threads.repeat("the check of slow reads", ActiveReads.POLL_PAUSE, reads::poll);
        Passwords passwords =
                new Passwords(config.auth().bcryptCost(), pools.of(Limit.PASSWORD_HASHES));
        rollback.undoBy(passwords::close);
        TenantPools tenantPools = new TenantPools(pools, access.tenants());
        return new NodeContext(
                config,
                manifests.source(),
                access.tenants(),
                access,
                threads,
                tenantPools,
                reads,
                passwords,
                new SourceLinks());
    }

    /// Locks the node's directories and opens the Raft port.
    private RaftHost startRaft(NodeContext node) throws IOException {
        List<Placement> placements = Placement.toOpen(config, node.manifests().current());
        RaftHost raft =
                rollback.add(
                        RaftHost.start(
                                RaftMapping.settings(config, placements, node.access().tls()),
                                open ->
                                        StoreOptions.shared(
                                                StoreOptions.shares(placements.size(), open),
                                                files.tables(),
                                                config.limits().storeThreads()),
                                config.raft().snapshotThresholdEntries(),
                                config.raft().selfRepair(),
                                (what, cause) -> ProcessHalt.halt(what, cause, config.paths())));
        raft.guardBootstrap(() -> EarlierBackup.objection(config, node.manifests().current()));
        if (config.raft().compareHealth()) {
            raft.monitorHealth(config.raft().avoidLeadership());
        }
        return raft;
    }

    private void servePeers(ClusterAccess access, RaftHost raft, HostedGroups groups) {
        // From here on the access uses the stores, so it must be closed before Raft.
        rollback.undoBy(access::close);
        access.offer(raft, groups);
        PeerPages.offer(raft, groups, config);
    }

    /// Opens the groups concurrently, and waits until the node can serve.
    private void openGroups(NodeContext node, HostedGroups groups)
            throws IOException, InterruptedException {
        rollback.undoBy(groups::abort);
        node.access().awaitOwnPlace();
        groups.open(Placement.toOpen(config, node.manifests().current()));
    }

    private static void followManifests(NodeContext node, Manifests manifests, HostedGroups groups)
            throws IOException, InterruptedException {
        Consumer<Manifest> follow =
                changed -> {
                    node.tenants().refresh();
                    node.tenantPools().divide();
                    if (changed.tenants().size() > 1) {
                        node.threads().share();
                    }
                    groups.follow(changed);
                };
        manifests.follow(follow);
        groups.lookAtMembers();
        node.access().start();
        follow.accept(manifests.source().current());
    }

    /// Serves the calls that other nodes relay for their clients.
    private RelayService serveRelay(NodeContext node, RaftHost raft, HostedGroups groups) {
        RelayService relay =
                new RelayService(
                        node.tenants(),
                        groups::methods,
                        node.access()::isDecidable,
                        new CallPlaces(node.pools(), node.reads().memory()));
        rollback.undoBy(relay::shutdown);
        raft.serve(relay.bindService(), life);
        node.threads()
                .repeat(
                        "the check of the relayed clients' access",
                        NodeContext.ACCESS_POLL_PAUSE,
                        relay::endDenied);
        return relay;
    }

    private void startBackgroundWork(NodeParts parts) {
        ClusterAccess access = parts.context().access();
        rollback.undoBy(parts.telemetry()::endServing);
        parts.telemetry().beginServing(access.tenants().get().all());
        parts.groups().start();
        BackupShipper backup = parts.backup();
        if (backup != null) {
            backup.start(
                    access.adminParts().directory()::hosted,
                    parts.manifests()::confirmedDocuments,
                    access.formerNames()::toBackUp);
        }
    }
}
