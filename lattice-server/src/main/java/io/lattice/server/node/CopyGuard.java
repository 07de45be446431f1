package io.lattice.server.node;

import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.NodeState;
import io.lattice.raft.NodeChannels;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.backup.RestoredState;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node that was restored or cloned for a drill from taking a place in the original cluster.
/// Such a node may have the original's configuration, and its catalog has the original's addresses.
///
/// The methods block until the conflict has ended, and log it every ten seconds. Thread-safe.
final class CopyGuard {
    private static final Logger LOG = LoggerFactory.getLogger(CopyGuard.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration CALL_BACK_TIMEOUT = TIMEOUT.plusSeconds(1);
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration REMINDER = Duration.ofSeconds(10);
    private static final String DRILL =
            "If this is a restore drill, restore with --single-group, and configure neither cluster.join nor a control plane.";

    private final long process = ThreadLocalRandom.current().nextLong();
    private final LatticeConfig config;
    private final ManifestSource manifests;
    private final NodeChannels channels;
    private final GroupClient groups;

    CopyGuard(
            LatticeConfig config,
            ManifestSource manifests,
            NodeChannels channels,
            GroupClient groups) {
        this.config = config;
        this.manifests = manifests;
        this.channels = channels;
        this.groups = groups;
    }

    /// Adds this process to the response to a greeting, and calls the caller back if it asks for that.
    NodeState.Builder describe(GreetRequest request, NodeState.Builder state) {
        Manifest.Replica caller = manifests.current().nodes().get(request.getCallBack());
        if (caller != null) {
            state.setCalledBack(
                    respondingAt(caller.raftAddress()).orElse(NodeState.getDefaultInstance()));
        }
        return state.setProcess(process);
    }

    private Optional<NodeState> respondingAt(String address) {
        try {
            return Optional.of(
                    GroupsGrpc.newBlockingStub(channels.to(address))
                            .withDeadline(Blocking.deadline(TIMEOUT))
                            .greet(GreetRequest.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            LOG.debug("nothing responds at {}", address, e);
            return Optional.empty();
        }
    }

    /// Returns what each of the other running nodes finds when it calls this node.
    private List<NodeState> callBacks() throws InterruptedException {
        String nodeId = config.cluster().nodeId();
        Map<String, Manifest.Replica> others = new HashMap<>(manifests.current().nodes());
        others.remove(nodeId);
        GreetRequest request = GreetRequest.newBuilder().setCallBack(nodeId).build();
        return groups.greetAnyLife(others.values(), request, CALL_BACK_TIMEOUT).values().stream()
                .filter(NodeState::hasCalledBack)
                .map(NodeState::getCalledBack)
                .toList();
    }

    /// Waits while the node runs from whose directories this member of the first group was copied.
    /// The copy has the same life, so the other groups would accept its calls.
    void awaitNoOriginal() throws IOException, InterruptedException {
        if (manifests.current().groups().size() == 1
                || RestoredState.isAnyWaiting(config.paths().dataDir())) {
            return;
        }
        await(() ->
                callBacks().stream()
                        .filter(this::isOriginal)
                        .findAny()
                        .map(original ->
                                "waiting to start: this node's directories are a copy of those of node %s, which is still running. Stop this copy, and keep the running node, whose data may be newer"
                                        .formatted(original.getNodeId())));
    }

    private boolean isOriginal(NodeState found) {
        return found.getProcess() != process
                && found.getNodeId().equals(config.cluster().nodeId())
                && groups.life().admits(found.getLife());
    }

    /// Waits while the address at which the manifest lists this node is another machine's.
    ///
    /// @param refresh reads the manifest again
    void awaitOwnAddress(Blocking.Work<?> refresh) throws IOException, InterruptedException {
        boolean restored = RestoredState.isAnyWaiting(config.paths().dataDir());
        await(() -> {
            Optional<String> conflict = addressConflict(restored);
            if (conflict.isPresent()) {
                var _ = refresh.run();
            }
            return conflict;
        });
    }

    private Optional<String> addressConflict(boolean restored) throws InterruptedException {
        String nodeId = config.cluster().nodeId();
        Manifest.Replica listed = manifests.current().nodes().get(nodeId);
        if (listed == null) {
            return Optional.empty();
        }
        String address = listed.raftAddress();
        Optional<NodeState> direct = respondingAt(address);
        // Behind NAT, a node may not reach its own address.
        List<NodeState> found = direct.isPresent() ? List.of(direct.get()) : callBacks();
        if (found.stream().anyMatch(node -> node.getProcess() == process)) {
            return Optional.empty();
        }
        if (found.stream().anyMatch(node -> !node.getNodeId().isEmpty())) {
            return Optional.of(
                    "waiting to start: another process responds at %s, the address that the cluster has for node %s. Stop that process if this one replaces it"
                            .formatted(address, nodeId));
        }
        String configured = config.cluster().raftAddress().toString();
        if (restored && !configured.equals(address)) {
            return Optional.of(
                    "waiting to start: cluster.raft_address is %s, but the restored cluster expects node %s at %s. Start this restored copy with that address"
                            .formatted(configured, nodeId, address));
        }
        return restored && !found.isEmpty()
                ? Optional.of(
                        "waiting to start: the other nodes cannot reach %s at %s. Start this restored copy on the machine that has that address"
                                .formatted(nodeId, address))
                : Optional.empty();
    }

    /// Waits while a member of a group belongs to another life. This node must neither found nor join
    /// the group together with it.
    void awaitOwnMembers(String group) throws InterruptedException {
        await(() -> {
            Manifest.Group members = manifests.current().groups().get(group);
            return groups
                    .greetAnyLife(
                            members == null ? List.of() : members.members(),
                            GreetRequest.getDefaultInstance(),
                            TIMEOUT)
                    .values()
                    .stream()
                    .filter(groups::isStranger)
                    .findFirst()
                    .map(node ->
                            "waiting to start group %s: its member %s belongs to a different copy of this cluster, such as the cluster before a restore. All members must come from the same restore"
                                    .formatted(group, node.getNodeId()));
        });
    }

    private static void await(Blocking.Work<Optional<String>> conflict)
            throws InterruptedException {
        long remindedNanos = System.nanoTime() - REMINDER.toNanos();
        for (Optional<String> found = conflict.run(); found.isPresent(); found = conflict.run()) {
            if (System.nanoTime() - remindedNanos >= REMINDER.toNanos()) {
                remindedNanos = System.nanoTime();
                LOG.warn("{}. {}", found.get(), DRILL);
            }
            Thread.sleep(PAUSE);
        }
    }
}
