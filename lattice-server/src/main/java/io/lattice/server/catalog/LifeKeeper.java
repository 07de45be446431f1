package io.lattice.server.catalog;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.Life;
import io.lattice.proto.peer.NodeState;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.polls.PeriodicTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds out to which [life][ClusterLife] this node belongs, and keeps that in the file `LIFE`.
///
/// A member of the first group has the life from its own log. Any other node learns it by calling
/// the members that its manifest names, and never from a node that calls it. A copy of the cluster
/// at other addresses is therefore never asked. The node changes to another life only if no member
/// of its present one responds.
///
/// Thread-safe. The poll runs on a virtual thread.
public final class LifeKeeper implements AutoCloseable {
    static final String FILE = "LIFE";

    private static final Logger LOG = LoggerFactory.getLogger(LifeKeeper.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_PAUSE = Duration.ofSeconds(2);

    /// The pause while the life is unknown, and the other nodes refuse this node's calls.
    private static final Duration UNKNOWN_PAUSE = Duration.ofMillis(100);

    private final String nodeId;
    private final CheckedFile<Life> file;
    private final ClusterLife life;
    private final ManifestSource manifests;
    private final GroupCalls groups;
    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-life"),
                    this::pause,
                    this::poll,
                    e ->
                            LOG.warn(
                                    "cannot check whether the other nodes belong to the same copy of this cluster; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                                    e));

    /// The life that each of this node's logs would stand for, by group.
    private final Map<String, Life> logs = new ConcurrentHashMap<>();

    /// The content of the file. Guarded by this.
    private Life saved;

    /// Whether the file may be written. Guarded by this.
    private boolean started;

    /// Creates the keeper, and sets the life that is on this node's disk.
    ///
    /// @throws IOException if the file is damaged
    public LifeKeeper(
            String nodeId,
            Path dataDirectory,
            ClusterLife life,
            ManifestSource manifests,
            GroupCalls groups)
            throws IOException {
        this.nodeId = nodeId;
        this.file = new CheckedFile<>(dataDirectory.resolve(FILE), Life.parser());
        this.life = life;
        this.manifests = manifests;
        this.groups = groups;
        this.saved = Objects.requireNonNullElse(file.read(), Life.getDefaultInstance());
        life.set(saved);
    }

    /// Returns the name of the first group. A control plane's manifest need not have `g1`.
    public String firstGroup() {
        return firstGroup(manifests.current());
    }

    private static String firstGroup(Manifest manifest) {
        Set<String> names = manifest.groups().keySet();
        return names.contains(StandaloneManifest.GROUP)
                ? StandaloneManifest.GROUP
                : Collections.min(names);
    }

    private Manifest.Group firstMembers() {
        Manifest manifest = manifests.current();
        return Objects.requireNonNull(manifest.groups().get(firstGroup(manifest)));
    }

    Life current() {
        return life.current();
    }

    /// Returns whether the life differs from the one on this node's disk.
    synchronized boolean isNew() {
        return !saved.getId().equals(life.id());
    }

    /// Records that this node has opened the log of a group.
    ///
    /// @param logId the log's own id, or 0 if an older version has founded it
    /// @param clusterId the id that the group's clients see, which then stands in for it
    public void noteLog(String group, long logId, long clusterId) {
        Life ofLog =
                Life.newBuilder()
                        .setId("%016x".formatted(logId != 0 ? logId : clusterId))
                        .setSealed(logId != 0)
                        .build();
        logs.put(group, ofLog);
        if (group.equals(firstGroup())) {
            adopt(ofLog);
        }
    }

    private @Nullable Life ofOwnLog() {
        return firstMembers().hasNode(nodeId) ? logs.get(firstGroup()) : null;
    }

    /// Adds the life to this node's response to a greeting.
    public NodeState.Builder describe(GreetRequest request, NodeState.Builder state) {
        Manifest.Replica listed =
                request.hasCaller()
                        ? manifests.current().nodes().get(request.getCaller().getNodeId())
                        : null;
        return state.setLife(life.current())
                .setHasFirstLog(ofOwnLog() != null)
                .setListsCaller(
                        listed != null
                                && listed.raftAddress()
                                        .equals(request.getCaller().getRaftAddress()));
    }

    /// Makes this node part of a life, unless that has no id.
    synchronized void adopt(Life next) {
        boolean same = next.getId().equals(life.id());
        if (next.getId().isEmpty() || (same && !next.getSealed())) {
            return;
        }
        if (!same) {
            LOG.info("this node belongs to incarnation {} of the cluster", next.getId());
        }
        life.set(next);
        save();
    }

    private void save() {
        try {
            if (started && !saved.equals(life.current())) {
                file.write(life.current());
                saved = life.current();
            }
        } catch (IOException e) {
            LOG.error(
                    "cannot save the id that tells this cluster from restored copies of it, so this node will lack the id if it restarts while the first group is unreachable. Check the free space, the permissions and the disk of the data directory.",
                    e);
        }
    }

    /// Returns a running member of the first group that belongs to this node's life, if there is one.
    Optional<String> livingMember() throws InterruptedException {
        return greetFirstGroup().stream().filter(this::isOwn).map(NodeState::getNodeId).findFirst();
    }

    private boolean isOwn(NodeState node) {
        return node.getLife().getId().equals(life.id());
    }

    private List<NodeState> greetFirstGroup() throws InterruptedException {
        GreetRequest.Builder request = GreetRequest.newBuilder();
        Manifest.Replica self = manifests.current().nodes().get(nodeId);
        if (self != null) {
            request.getCallerBuilder().setNodeId(nodeId).setRaftAddress(self.raftAddress());
        }
        return groups
                .greetAnyLife(firstMembers().members(), request.build(), TIMEOUT)
                .values()
                .stream()
                .filter(NodeState::getHasFirstLog)
                .toList();
    }

    /// Starts the poll. The node must have locked its data directory.
    public synchronized void start() {
        started = true;
        save();
        polling.startNow();
    }

    private void poll() throws InterruptedException {
        if (isPlaced() || !life.current().getSealed()) {
            round();
        } else {
            polling.stop();
        }
    }

    private Duration pause() {
        return life.id().isEmpty() ? UNKNOWN_PAUSE : POLL_PAUSE;
    }

    /// A cluster's own catalog names its life, so only the seal needs a poll there.
    private boolean isPlaced() {
        return !(manifests instanceof CatalogManifest);
    }

    /// Makes one round of the poll.
    void round() throws InterruptedException {
        if (isPlaced()) {
            followFirstGroup();
        }
        sealIfUpgraded();
    }

    private void followFirstGroup() throws InterruptedException {
        Life own = ofOwnLog();
        if (own != null) {
            adopt(own);
            return;
        }
        List<NodeState> members = greetFirstGroup();
        if (members.stream().noneMatch(this::isOwn)) {
            // A copy's manifest may still name the original's members, but theirs does not name the
            // copy.
            members.stream()
                    .filter(NodeState::getListsCaller)
                    .findFirst()
                    .ifPresent(member -> adopt(member.getLife()));
        }
    }

    private void sealIfUpgraded() throws InterruptedException {
        Life own = life.current();
        if (own.getSealed() || own.getId().isEmpty()) {
            return;
        }
        Collection<Manifest.Replica> nodes = manifests.current().nodes().values();
        List<Life> lives =
                groups.greet(nodes, false, TIMEOUT).values().stream()
                        .filter(node ->
                                !node.getHeldBelowIdentities() || node.getLife().getSealed())
                        .map(NodeState::getLife)
                        .filter(other -> other.getId().equals(own.getId()))
                        .toList();
        synchronized (this) {
            if (own.equals(life.current())
                    && (lives.size() == nodes.size() || lives.stream().anyMatch(Life::getSealed))) {
                LOG.info(
                        "all nodes know the cluster's incarnation {}: peer calls that name no incarnation are now refused",
                        own.getId());
                adopt(own.toBuilder().setSealed(true).build());
            }
        }
    }

    @Override
    public void close() {
        polling.stop();
    }
}
