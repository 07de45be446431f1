package io.lattice.server.node;

import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.raft.RaftHost;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.KnownMembersException;
import io.lattice.raft.member.Rejoin;
import io.lattice.server.backup.shipping.BackupShipper;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.catalog.LearnedFiles;
import io.lattice.server.config.GrpcListener;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.EtcdLog;
import io.lattice.server.observability.NodeSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One running Lattice node. [StartSteps] defines the order in which its parts start, and [#stop] the
/// order in which they stop. An instance is started and stopped once.
public final class LatticeNode {
    private static final Logger LOG = LoggerFactory.getLogger(LatticeNode.class);

    /// The time allowed for transferring leadership to other nodes before this node stops.
    private static final Duration HAND_OVER_TIME = Duration.ofSeconds(3);

    private final LatticeConfig config;
    private final NodeParts parts;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile boolean removed;

    private LatticeNode(NodeParts parts) {
        this.config = parts.context().config();
        this.parts = parts;
    }

    /// Starts a node and returns once it serves clients ([GroupReadiness]). A start that fails closes
    /// all that it has opened.
    ///
    /// @throws IOException if a directory, a port or a file of the configuration can't be used
    public static LatticeNode start(LatticeConfig config) throws IOException, InterruptedException {
        return start(config, new ClientSockets());
    }

    /// Starts a node on sockets that may be bound already. They are closed if the start fails.
    public static LatticeNode start(LatticeConfig config, ClientSockets sockets)
            throws IOException, InterruptedException {
        return start(config, sockets, ResponseMemory::new);
    }

    /// Starts a node with custom timeouts for clients that read slowly.
    static LatticeNode start(LatticeConfig config, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        return start(config, new ClientSockets(), answers);
    }

    private static LatticeNode start(
            LatticeConfig config, ClientSockets sockets, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        RaftHost.repairIdentity(config.paths().dataDir(), config.paths().walDir())
                .ifPresent(LOG::warn);
        LearnedFiles.dropDamaged(config.paths().dataDir());
        try {
            return startOnce(config, sockets, answers);
        } catch (KnownMembersException e) {
            LOG.warn("{}: rejoining it. No action is needed.", e.getMessage());
            AgreedManifest.recordVoters(config.paths().dataDir(), e.members());
        } catch (IOException | RuntimeException e) {
            Optional<String> damage = Rejoin.damageBehind(e);
            if (damage.isEmpty()) {
                throw e;
            }
            LOG.debug("the damage in full", e);
            Rejoining.begin(named(config), damage.get());
        }
        return startOnce(config, sockets, answers);
    }

    private static LatticeNode startOnce(
            LatticeConfig config, ClientSockets sockets, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        try (Rollback rollback = new Rollback()) {
            rollback.undoBy(sockets::close);
            NodeParts parts = new StartSteps(named(config), rollback).run(sockets, answers);
            rollback.cancel();
            LatticeNode node = new LatticeNode(parts);
            node.announce(sockets);
            var _ = parts.groups().removed().thenRun(node::stopRemoved);
            return node;
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Returns the configuration with the node id stored in the data directory, if this is a single
    /// node without a configured id. The default id is the host name, which changes in containers.
    static LatticeConfig named(LatticeConfig config) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        if (cluster.nodeIdGiven() || cluster.peers().size() != 1) {
            return config;
        }
        return RaftHost.nodeOf(config.paths().dataDir())
                .filter(id -> !id.equals(cluster.nodeId()))
                .map(config::withNodeId)
                .orElse(config);
    }

    private void announce(ClientSockets sockets) {
        if (parts.groups().all().isEmpty() && !parts.groups().isSpare()) {
            LOG.info(
                    "node {} serves no clients: it keeps its vote until its removal is complete",
                    config.cluster().nodeId());
            return;
        }
        GrpcListener grpc = config.grpc();
        List<String> main = sockets.shown(grpc.binds());
        parts.telemetry()
                .observer()
                .serving(
                        grpc.insecure() ? List.of() : main,
                        grpc.insecure() ? main : sockets.shown(grpc.plainBinds()));
    }

    private void stopRemoved() {
        removed = true;
        LOG.error(
                "node {} was removed from the cluster, and is stopping. To add it again as a new member, first move {} and {} aside.",
                config.cluster().nodeId(),
                config.paths().walDir(),
                config.paths().dataDir());
        EtcdLog.removed();
        // Uses a separate thread, because stopping shuts down the thread that polls the membership.
        Thread.ofPlatform().name("lattice-removed").start(this::stop);
    }

    NodeParts parts() {
        return parts;
    }

    /// Waits until [#stop] has finished.
    ///
    /// @return whether the node stopped because it was removed from the cluster
    public boolean awaitStopped() throws InterruptedException {
        stopped.await();
        return removed;
    }

    /// Stops the node gracefully. The node reports itself unhealthy, transfers its leaderships,
    /// rejects further calls, drains the calls in flight, and finally closes Raft and the stores.
    /// Watches, keep-alives, and waiting lock and election calls are ended, because they would not
    /// end by themselves.
    public void stop() {
        LOG.info("stopping");
        parts.telemetry().observer().drain(NodeSnapshot.Drain.DRAINING);
        parts.clients().reportStopping();
        parts.telemetry().endServing();
        parts.certificates().close();

        try {
            parts.groups().stopChanging();
            parts.raft().handOver(HAND_OVER_TIME);
            drainCalls();
            BackupShipper backup = parts.backup();
            if (backup != null) {
                backup.finish();
            }
            // Only after the drain, because lease time must keep advancing while calls finish.
            parts.groups().stop();
            parts.telemetry().observer().drain(NodeSnapshot.Drain.STOPPED);
            parts.telemetry().close();
            parts.context().access().close();
            parts.manifests().close();
            parts.raft().close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.error(
                    "the node did not stop cleanly. It can be started again as usual. If the cause below names a file or a disk, check that first.",
                    e);
        } finally {
            parts.context().threads().close();
            parts.context().passwords().close();
            stopped.countDown();
        }
        LOG.info("stopped");
    }

    private void drainCalls() throws InterruptedException {
        parts.relay().shutdown();
        parts.groups().stopWatches();
        parts.clientPort().shutdown();
        parts.groups().stopWaiting();
        parts.clients().stopRouting();
        long began = System.nanoTime();
        Duration timeout = config.admin().drainTimeout();
        boolean drained = parts.clientPort().drain(timeout);
        if (!parts.relay().drain(timeout.minusNanos(System.nanoTime() - began)) || !drained) {
            LOG.info("calls are still in flight after the drain timeout: they were cut off");
        }
    }
}
