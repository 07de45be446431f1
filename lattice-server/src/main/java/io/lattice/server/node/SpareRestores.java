package io.lattice.server.node;

import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.peer.GroupState;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.statemachine.backup.RestoredState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deletes the restored states of the groups that this node does not host. A restore without
/// `--group` leaves them, and no erasure of a tenant would reach them. A state stays until its group
/// serves all its tenants at their restored revisions or later ones.
///
/// It runs on a virtual thread, which ends when no restored state is left.
final class SpareRestores implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SpareRestores.class);
    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final String nodeId;
    private final Path dataDirectory;
    private final ManifestSource manifests;
    private final GroupCalls groups;
    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-spare-restores"),
                    () -> PAUSE,
                    this::poll,
                    this::giveUp);

    /// The restored revisions, by group and keyspace.
    private final Map<String, Map<Integer, Long>> revisions = new HashMap<>();

    SpareRestores(String nodeId, Path dataDirectory, ManifestSource manifests, GroupCalls groups) {
        this.nodeId = nodeId;
        this.dataDirectory = dataDirectory;
        this.manifests = manifests;
        this.groups = groups;
    }

    void start() {
        polling.start();
    }

    private void poll() throws IOException, InterruptedException {
        Manifest manifest = manifests.current();
        for (Map.Entry<String, Manifest.Group> group : manifest.groups().entrySet()) {
            if (!group.getValue().hasNode(nodeId)) {
                discardIfServed(group.getKey(), manifest);
            }
        }
        if (!RestoredState.isAnyWaiting(dataDirectory)) {
            polling.stop();
        }
    }

    private void giveUp(Throwable failure) {
        LOG.warn(
                "cannot delete the restored data of groups that this node does not host; will retry at the next start. Until then the data only takes up disk space. If this repeats, fix the cause below.",
                failure);
        polling.stop();
    }

    private void discardIfServed(String group, Manifest manifest)
            throws IOException, InterruptedException {
        RestoredState state =
                group.equals(StandaloneManifest.GROUP)
                        ? RestoredState.waitingIn(dataDirectory)
                        : RestoredState.waitingIn(dataDirectory, group);
        if (!state.isWaiting()) {
            // A kill may have interrupted the deletion.
            state.discard();
        } else if (isServed(
                group, manifest, revisions.computeIfAbsent(group, _ -> state.revisions()))) {
            state.discard();
            LOG.info("deleted the restored state of group {}, which other nodes serve", group);
        }
    }

    private boolean isServed(String group, Manifest manifest, Map<Integer, Long> restored)
            throws InterruptedException {
        List<Integer> keyspaces =
                manifest.tenants().values().stream()
                        .filter(tenant -> tenant.group().equals(group))
                        .map(Manifest.Tenant::keyspace)
                        .toList();
        try {
            GroupState served = groups.describe(group, keyspaces, TIMEOUT);
            return !served.getUncompared()
                    && IntStream.range(0, keyspaces.size())
                            .allMatch(i ->
                                    served.getKeyspaces(i).getRevision()
                                            >= restored.getOrDefault(keyspaces.get(i), 0L));
        } catch (StatusRuntimeException e) {
            LOG.debug("group {} is asked again", group, e);
            return false;
        }
    }

    @Override
    public void close() {
        polling.stop();
    }
}
